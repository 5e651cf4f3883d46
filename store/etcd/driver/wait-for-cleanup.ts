import { sleep } from '../../../base/clock.ts';
import type { MemberContext } from './member-context.ts';

const pollMs = 5;

/** Waits until the clean-up after a compaction is complete, the time is up, or the member stops. */
export async function waitForCleanup(
  { stateMachine, clock }: Pick<MemberContext, 'stateMachine' | 'clock'>,
  timeoutMs = Infinity,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  // read the state again each time, because a snapshot may replace it
  while (stateMachine.state.mvcc.compactPending && !stateMachine.stopped && clock.monotonicMs() < deadlineMs) {
    await sleep(pollMs, clock);
  }
}
