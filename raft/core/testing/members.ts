import type { NodeId } from '../types.ts';
import type { MemberView } from './member-view.ts';

/** A copy of a Raft group's membership. We copy because the sets of a `MemberView` are changed in place. */
export type Members = Pick<MemberView, 'voters' | 'votersOutgoing' | 'learners'>;

const noMembers: ReadonlySet<NodeId> = new Set();

export const membersOf = ({ voters, votersOutgoing, learners }: Members): Members => ({
  voters: new Set(voters),
  votersOutgoing: new Set(votersOutgoing),
  learners: new Set(learners),
});

/** True if two memberships are equal. It allocates nothing, because it runs for every applied entry. */
export const areMembers = (a: Members, b: Members): boolean =>
  areSame(a.voters, b.voters) &&
  areSame(a.votersOutgoing, b.votersOutgoing) &&
  areSame(a.learners ?? noMembers, b.learners ?? noMembers);

function areSame(a: ReadonlySet<NodeId>, b: ReadonlySet<NodeId>): boolean {
  if (a.size !== b.size) return false;
  for (const id of a) if (!b.has(id)) return false;
  return true;
}

export function textOfMembers({ voters, votersOutgoing, learners = noMembers }: Members): string {
  const list = (ids: ReadonlySet<NodeId>): string => [...ids].sort().join(' ');
  return `(${list(voters)})(${list(votersOutgoing)}) learners (${list(learners)})`;
}
