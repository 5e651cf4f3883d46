import type { LogIndex, RaftStatus } from '../core/types.ts';
import type { LeaderHistory } from './leadership/leader-history.ts';
import type { NodeStatus } from './types.ts';
import type { Wal } from './wal/wal.ts';

/**
 * Builds the member's status. It avoids object spreads, because it runs several times per client request, and a plain
 * object literal is ten times as fast to create.
 */
export function nodeStatus(
  raft: RaftStatus,
  applied: LogIndex,
  history: LeaderHistory,
  wal: Wal,
  heartbeatGapMaxMs: number,
  tickLateMaxMs: number,
): NodeStatus {
  const { lastMs, maxMs } = wal.syncStats;
  return {
    id: raft.id,
    role: raft.role,
    leader: raft.leader,
    term: raft.term,
    commit: raft.commit,
    applied,
    lastIndex: raft.lastIndex,
    durable: raft.durable,
    confState: raft.confState,
    progress: raft.progress,
    leadTransferee: raft.leadTransferee,
    lastLeaderChange: history.last,
    recentLeaderChanges: history.recent,
    leaderChanges: history.count,
    leaderChangesByReason: history.byReason,
    heartbeatGapMaxMs,
    tickLateMaxMs,
    fsyncLastMs: lastMs,
    fsyncMaxMs: maxMs,
    fsyncDurations: wal.syncDurations,
    walBytes: wal.bytes,
    snapshotIndex: wal.mark.index,
  };
}
