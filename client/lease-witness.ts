import type { Clock } from '../base/clock.ts';
import { linkedAbort, untilAborted } from '../base/abort.ts';

/**
 * Notices the end of a Lease's holder before the Lease expires, so that renewals can be rare:
 *
 *     holder     is cut off ──▶ stops its work
 *     others                     ──▶ consider it gone ──▶ take the Lease before it expires
 */
export interface LeaseWitness {
  /** True if the holder has stopped working, so its Lease is free. */
  isGone(holder: string): boolean;
  /** True if the others may soon consider this candidate gone, so it must not lead. Called once per check. */
  isCutOff(): boolean;
}

export const looksEveryMs = 1000;

/**
 * Waits until the next renewal, at a multiple of `periodMs`, so that the renewals of several Leases share one write.
 * Returns earlier if the leader is cut off (`true`), or if its process was suspended and may have been replaced.
 */
export async function restUnderWitness(
  witness: LeaseWitness,
  clock: Clock,
  periodMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const { controller: over, unlink } = linkedAbort([signal]);
  const slot = (): number => Math.floor(clock.nowMs() / periodMs);
  const first = slot();
  let lookedAtMs = clock.monotonicMs();
  // a clock that is set back would repeat a part of the slot
  const latestMs = lookedAtMs + periodMs;
  let isCutOff = false;
  const stopLooking = clock.every(looksEveryMs, () => {
    const sinceMs = clock.monotonicMs() - lookedAtMs;
    lookedAtMs += sinceMs;
    isCutOff = witness.isCutOff();
    if (isCutOff || slot() !== first || lookedAtMs >= latestMs || sinceMs > 2.5 * looksEveryMs) over.abort();
  });
  await untilAborted(over.signal);
  stopLooking();
  unlink();
  return isCutOff;
}
