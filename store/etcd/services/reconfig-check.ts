import { quorumOf } from '../../../raft/core/quorum/majority.ts';
import type { EtcdErrorName } from '../state-machine/errors.ts';
import type { MemberChange } from '../state-machine/member-change.ts';
import type { MemberRecord } from '../options/member-record.ts';

/**
 * Implements etcd's --strict-reconfig-check: it refuses a change that would leave the cluster without a quorum of
 * healthy members, as seen by the member that got the request.
 */
export interface ClusterView {
  /** the id of this member */
  readonly id: string;
  readonly members: ReadonlyMap<string, MemberRecord>;
  /** how long a member has been connected, in milliseconds */
  readonly connectedMs: (id: string) => number | undefined;
  /** how long a member must be connected to count as healthy */
  readonly healthyAfterMs: number;
}

/** counts the members that have started; an added member has no name until its first start */
const started = (members: readonly (readonly [string, MemberRecord])[]): number =>
  members.filter(([, { name }]) => name !== '').length;

function healthy({ id, connectedMs, healthyAfterMs }: ClusterView, member: string): boolean {
  return member === id || (connectedMs(member) ?? -1) >= healthyAfterMs;
}

type Voters = readonly (readonly [string, MemberRecord])[];

function faultOfAdding(view: ClusterView, voters: Voters, { learner }: MemberChange): EtcdErrorName | undefined {
  if (learner !== true) {
    // a one-member cluster may add a voter, although it then has no quorum until the new member starts
    const growsFromOne = voters.length === 1 && started(voters) === 1;
    if (!growsFromOne && started(voters) < quorumOf(voters.length + 1)) return 'not-enough-started';
  }
  // the healthy voters alone must form a quorum of the enlarged cluster, even if the new member is a learner
  const active = voters.filter(([id]) => healthy(view, id)).length;
  return voters.length === 1 || active >= quorumOf(voters.length + 1) ? undefined : 'unhealthy-cluster';
}

function faultOfRemoving(view: ClusterView, voters: Voters, { id }: MemberChange): EtcdErrorName | undefined {
  if (view.members.get(id)?.learner === true) return undefined;
  const others = voters.filter(([voter]) => voter !== id);
  if (others.length === 0 || started(others) < quorumOf(others.length)) return 'not-enough-started';
  // removing a member that is down does not reduce the number of healthy members
  if (id !== view.id && view.connectedMs(id) === undefined) return undefined;
  const active = voters.filter(([voter]) => healthy(view, voter)).length;
  return active - 1 < quorumOf(voters.length - 1) ? 'unhealthy-cluster' : undefined;
}

function faultOfPromoting(voters: Voters): EtcdErrorName | undefined {
  return started(voters) + 1 < quorumOf(voters.length + 1) ? 'not-enough-started' : undefined;
}

/** Returns the reason why the change is unsafe now; undefined if it is safe. */
export function reconfigFault(view: ClusterView, change: MemberChange): EtcdErrorName | undefined {
  const voters = [...view.members].filter(([, { learner }]) => learner !== true);
  if (change.kind === 'add') return faultOfAdding(view, voters, change);
  if (change.kind === 'remove') return faultOfRemoving(view, voters, change);
  return change.kind === 'promote' ? faultOfPromoting(voters) : undefined;
}
