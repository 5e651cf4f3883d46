import { pollUntil } from '../../../base/time/poll-until.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { MemberContext } from './member-context.ts';

const pollMs = 5;

/** Waits until the clean-up after a compaction is complete, the time is up, or the member stops. Throws on abort. */
export async function waitForCleanup(
  { stateMachine, clock }: Pick<MemberContext, 'stateMachine' | 'clock'>,
  { timeoutMs = Infinity, signal }: { timeoutMs?: number; signal?: AbortSignal } = {},
): Promise<void> {
  // read the state again each time, because a snapshot may replace it
  const isOver = (): boolean => !stateMachine.state.mvcc.compactPending || stateMachine.stopped;
  await pollUntil(isOver, timeoutMs, pollMs, { clock, signal });
  if (signal?.aborted) throw new GrpcError(grpcCode.cancelled, 'context canceled');
}
