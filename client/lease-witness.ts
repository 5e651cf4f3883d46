import type { Clock } from '../base/clock.ts';
import { linkedAbort, untilAborted } from '../base/abort.ts';

/**
 * Detects that a Lease's holder is gone before the Lease expires, so that Leases can be long and renewals rare:
 *
 *     holder     is cut off ──▶ stops its work
 *     others                     ──▶ consider it gone ──▶ take the Lease before it expires
 */
export interface LeaseWitness {
  /** True if the holder has stopped working, so its Lease is free. */
  isGone(holder: string): boolean;
  /** True if the others may soon consider this candidate gone, so it must not lead. Called every `witnessCheckMs`. */
  isCutOff(): boolean;
}

export const witnessCheckMs = 1000;

/**
 * Waits until the next multiple of `periodMs`, so that the renewals of several Leases share one write. Returns early if
 * this leader is cut off (only then with true), or if the process was paused and so may have lost the Lease.
 */
export async function waitForWitnessedRenewal(
  witness: LeaseWitness,
  clock: Clock,
  periodMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const { controller: over, unlink } = linkedAbort([signal]);
  const slot = (): number => Math.floor(clock.nowMs() / periodMs);
  const first = slot();
  let checkedAtMs = clock.monotonicMs();
  // wait at most one period, even if the wall clock is set back
  const latestMs = checkedAtMs + periodMs;
  let isCutOff = false;
  const stopChecking = clock.every(witnessCheckMs, () => {
    const sinceMs = clock.monotonicMs() - checkedAtMs;
    checkedAtMs += sinceMs;
    isCutOff = witness.isCutOff();
    if (isCutOff || slot() !== first || checkedAtMs >= latestMs || sinceMs > 2.5 * witnessCheckMs) over.abort();
  });
  await untilAborted(over.signal);
  stopChecking();
  unlink();
  return isCutOff;
}
