import { systemClock, type Clock } from '../clock.ts';
import type { Random } from '../random.ts';

const hourMs = 3_600_000;
const jumpsMs = [90_000, 3 * hourMs, 400 * 24 * hourMs].flatMap((ms) => [ms, -ms]);

/**
 * A clock for tests. Its timers are real. `jump` shifts its wall clock, as an administrator would.
 * `pass` fast-forwards both the wall clock and `elapsedMs`.
 */
export function jumpingClock() {
  let setByMs = 0;
  let advancedMs = 0;
  const listeners = new Set<(byMs: number) => void>();
  const notify = (byMs: number): void => [...listeners].forEach((listener) => listener(byMs));
  const clock: Clock = {
    ...systemClock,
    machineMs: () => Date.now() + setByMs,
    nowMs: () => Date.now() + setByMs + advancedMs,
    advancedMs: () => advancedMs,
    onAdvance(action) {
      listeners.add(action);
      return () => listeners.delete(action);
    },
  };
  return {
    clock,
    /** Moves the wall clock forward or back by a random amount, and returns that amount in milliseconds. */
    jump(random: Random): number {
      const byMs = jumpsMs[random.below(jumpsMs.length)] ?? 0;
      setByMs += byMs;
      notify(0);
      return byMs;
    },
    pass(ms: number): void {
      advancedMs += ms;
      notify(ms);
    },
  };
}
