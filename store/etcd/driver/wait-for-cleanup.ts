import { pollUntil } from '../../../base/time/poll-until.ts';
import type { MemberContext } from './member-context.ts';

const pollMs = 5;

/** Waits until the clean-up after a compaction is complete, the time is up, or the member stops. */
export async function waitForCleanup(
  { stateMachine, clock }: Pick<MemberContext, 'stateMachine' | 'clock'>,
  timeoutMs = Infinity,
): Promise<void> {
  // read the state again each time, because a snapshot may replace it
  const isOver = (): boolean => !stateMachine.state.mvcc.compactPending || stateMachine.stopped;
  await pollUntil(isOver, timeoutMs, pollMs, { clock });
}
