import { sleep, systemClock } from '../../base/clock.ts';

const pauseMsMin = 10;
const pauseMsMax = 500;
/** the limit of the last check, which may still be running when the time is up */
const lastCheckMs = 60_000;

/** Calls `holds`, and rejects if it has no result by `endMs`, because a check can hang. */
async function looked(what: string, holds: () => boolean | Promise<boolean>, endMs: number): Promise<boolean> {
  const answer = holds();
  if (typeof answer === 'boolean') return answer;
  let cancel = (): void => {};
  const late = new Promise<never>((_, reject) => {
    const leftMs = Math.max(0, endMs - systemClock.monotonicMs());
    cancel = systemClock.after(leftMs, () => reject(new Error(`still looking whether it holds: ${what}`)));
  });
  return Promise.race([answer, late]).finally(() => cancel());
}

/**
 * Waits until `holds` returns true; throws with `what` after `timeoutMs`. The default is long enough for any busy machine. Pass a
 * time only in tests of speed.
 */
export async function eventually(
  what: string,
  holds: () => boolean | Promise<boolean>,
  timeoutMs = 60_000,
): Promise<void> {
  const endMs = systemClock.monotonicMs() + timeoutMs;
  for (;;) {
    const startMs = systemClock.monotonicMs();
    if (await looked(what, holds, endMs + lastCheckMs)) return;
    const nowMs = systemClock.monotonicMs();
    if (nowMs > endMs) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    // checks slow down the system that they wait for, so pause most of the time
    await sleep(Math.min(pauseMsMax, Math.max(pauseMsMin, 4 * (nowMs - startMs))));
  }
}
