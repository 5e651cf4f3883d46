import type { ConfState, NodeId } from '../../core/types.ts';

/**
 * The delay before the first campaign of a member that has reached a quorum and never heard of a leader; undefined
 * without a quorum, or if the member is not a voter. The delay depends on the member's rank, so members do not split the vote. It
 * never disturbs an existing leader: the member hears from it first, and others refuse the pre-vote.
 */
export function firstCampaignDelayMs(
  id: NodeId,
  { voters, votersOutgoing }: ConfState,
  heartbeatMs: number,
  isUp: (peer: NodeId) => boolean,
): number | undefined {
  const rank = [...voters].sort().indexOf(id);
  if (rank < 0) return undefined;
  const reached = (half: readonly NodeId[]): boolean =>
    half.length === 0 || half.filter((voter) => voter === id || isUp(voter)).length > half.length / 2;
  return reached(voters) && reached(votersOutgoing) ? heartbeatMs * (0.5 + 1.5 * rank) : undefined;
}
