import type { JointVoters } from './quorum/joint.ts';
import type { ConfState, NodeId } from './types.ts';

/**
 * The members of a Raft group. Invariants: no member is a voter of the incoming set and a learner at once;
 * `learnersNext` are voters of the outgoing set that become learners when the joint configuration is left.
 */
export interface Configuration extends JointVoters {
  readonly learners: ReadonlySet<NodeId>;
  readonly learnersNext: ReadonlySet<NodeId>;
  readonly autoLeave: boolean;
}

export const isJoint = (configuration: JointVoters): boolean => configuration.outgoing.size > 0;

export const isLearnerIn = (configuration: Configuration, id: NodeId): boolean => configuration.learners.has(id);

export const isInConfiguration = (c: Configuration, id: NodeId): boolean =>
  c.incoming.has(id) || c.outgoing.has(id) || c.learners.has(id);

export function configurationOf(state: ConfState): Configuration {
  return {
    incoming: new Set(state.voters),
    outgoing: new Set(state.votersOutgoing),
    learners: new Set(state.learners),
    learnersNext: new Set(state.learnersNext),
    autoLeave: state.autoLeave,
  };
}

/** Caches the results of `confStateOf`, which every Raft status report needs. Configurations are immutable. */
const confStates = new WeakMap<Configuration, ConfState>();

/** Sorts the member ids, so that equal configurations are encoded as the same bytes. */
export function confStateOf(configuration: Configuration): ConfState {
  return confStates.getOrInsertComputed(configuration, () => sortedConfState(configuration));
}

function sortedConfState(configuration: Configuration): ConfState {
  return {
    voters: [...configuration.incoming].sort(),
    votersOutgoing: [...configuration.outgoing].sort(),
    learners: [...configuration.learners].sort(),
    learnersNext: [...configuration.learnersNext].sort(),
    autoLeave: configuration.autoLeave,
  };
}
