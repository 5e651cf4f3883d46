import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Clock } from '../../../base/clock.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import type { RaftNode } from '../../../raft/runtime/types.ts';

const pollMs = 5;

export interface HandOverOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly electionMs: number;
  /** returns the number of commands for which this member's clients still await a response */
  readonly pendingCommands: () => number;
  readonly lockWaiters: { readonly count: number };
}

/**
 * Before a leader stops, it transfers leadership to the most up-to-date follower, so that the cluster need not wait for
 * an election timeout. The old leader keeps running until it has answered its clients, but for at most half an election
 * timeout. If the transfer fails, for example because all members are stopping, it just stops.
 * First, any member gives its waiting calls of Lock and Campaign as much time to leave their queues.
 */
export async function handOverBeforeStop(node: RaftNode, options: HandOverOptions): Promise<void> {
  const { clock, log, electionMs, pendingCommands, lockWaiters } = options;
  if (lockWaiters.count > 0) await pollUntil(() => lockWaiters.count === 0, electionMs / 2, pollMs, { clock });
  const { role, confState } = node.status();
  if (role !== 'leader' || confState.voters.length < 2) return;
  const deadlineMs = clock.monotonicMs() + electionMs / 2;
  try {
    await node.transferLeadership('', electionMs / 2, 'the leader stops');
  } catch (error) {
    log.info({ error: messageOf(error) }, 'stopping without a transfer of leadership');
    return;
  }
  await pollUntil(() => pendingCommands() === 0, deadlineMs - clock.monotonicMs(), pollMs, { clock });
}
