import { sleep, systemClock } from '../base/clock.ts';
import { within } from './within.ts';

const pauseMsMin = 10;
const pauseMsMax = 500;
/** the extra time for the last check, which may still be running when the time is up */
const lastCheckMs = 60_000;

type Check<T> = () => T | undefined | Promise<T | undefined>;

/**
 * Calls `check` until its result is truthy, and returns that. After `timeoutMs`, throws an error that mentions `what`.
 * The default timeout is long enough for busy machines. Pass a shorter one only in performance tests.
 */
export function eventually(what: string, check: Check<boolean>, timeoutMs?: number): Promise<void>;
export function eventually<T>(what: string, check: Check<T>, timeoutMs?: number): Promise<T>;
export async function eventually(what: string, check: Check<unknown>, timeoutMs = 60_000): Promise<unknown> {
  const endMs = systemClock.monotonicMs() + timeoutMs;
  for (;;) {
    const startMs = systemClock.monotonicMs();
    const answer = check();
    const result: unknown =
      answer instanceof Promise ? await within(answer, what, endMs + lastCheckMs - startMs) : answer;
    if (result) return result;
    const nowMs = systemClock.monotonicMs();
    if (nowMs > endMs) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    // checks slow down the system under test, so spend most of the time sleeping
    await sleep(Math.min(pauseMsMax, Math.max(pauseMsMin, 4 * (nowMs - startMs))));
  }
}
