import type { LogIndex, NodeId } from '../types.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

/**
 * Returns the largest index that a majority has acknowledged. It is at position ⌊n/2⌋ if the n voters' indexes are
 * sorted in descending order.
 *
 *     acknowledged 9 7 4 2 0 -> 4: three of the five voters have entry 4
 *
 * Without voters it returns the largest possible index. So if one half of a joint configuration is empty, the other
 * half alone decides the commit index.
 */
export function majorityIndex(voters: ReadonlySet<NodeId>, acked: (id: NodeId) => LogIndex): LogIndex {
  if (voters.size === 0) return Number.MAX_SAFE_INTEGER;
  // an insertion sort, because `sort` would take several times as long for so few elements
  const sorted: LogIndex[] = [];
  for (const id of voters) {
    const index = acked(id);
    let at = sorted.length;
    for (; at > 0 && sorted[at - 1]! < index; at--) sorted[at] = sorted[at - 1]!;
    sorted[at] = index;
  }
  return sorted[Math.floor(sorted.length / 2)]!;
}

/** Tallies a vote. `votes` returns whether a voter has granted its vote, or undefined if it has not answered yet. */
export function majorityVote(voters: ReadonlySet<NodeId>, votes: (id: NodeId) => boolean | undefined): VoteResult {
  if (voters.size === 0) return 'won';
  const needed = quorumOf(voters.size);
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}

/** The size of the smallest majority. */
export const quorumOf = (voters: number): number => Math.floor(voters / 2) + 1;
