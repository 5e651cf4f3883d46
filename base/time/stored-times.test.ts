import t from 'tap';
import { advanceWallClock, elapsedMs, systemClock } from '../clock.ts';
import { seededRandom } from '../random.ts';
import { StoredTimes } from './stored-times.ts';
import { shiftWallClock } from './wall-clock-shift.ts';

function stillClock() {
  const at = { wallMs: 1e12, monotonicMs: 0 };
  return { at, clock: { ...systemClock, nowMs: () => at.wallMs, monotonicMs: () => at.monotonicMs } };
}

void t.test('once StoredTimes has seen a timestamp, wall clock jumps do not change its age', async (t) => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = seededRandom(seed);
    const { at, clock } = stillClock();
    const times = new StoredTimes(clock);
    const known: { storedMs: number; beganMs: number }[] = [];
    const wrong: string[] = [];
    for (let step = 0; step < 40; step++) {
      const passedMs = random.below(60_000);
      at.monotonicMs += passedMs;
      at.wallMs += passedMs + (random.below(5) - 2) * 3_600_000;
      // a negative age stands for a timestamp from a machine whose clock is ahead
      const ageMs = random.below(20_000) - 5000;
      known.push({ storedMs: at.wallMs - ageMs, beganMs: at.monotonicMs - Math.max(0, ageMs) });
      const correct = times.of('owner');
      known.forEach(({ storedMs, beganMs }, i) => {
        if (at.wallMs - correct(`${i}`, storedMs) !== at.monotonicMs - beganMs) wrong.push(`step ${step}, time ${i}`);
      });
    }
    t.strictSame(wrong, [], `seed ${seed}`);
  }
});

void t.test('StoredTimes remembers only the timestamps of each owner’s last reconcile', async (t) => {
  const { at, clock } = stillClock();
  const times = new StoredTimes(clock);
  const storedMs = at.wallMs;
  for (const owner of ['idle', 'changed', 'deleted']) times.of(owner)('a', storedMs);
  times.of('idle');
  times.of('changed')('b', storedMs);
  times.forget('deleted');
  at.wallMs += 5000;
  const moved = ['idle', 'changed', 'deleted'].map((owner) => times.of(owner)('a', storedMs) - storedMs);
  t.strictSame(moved, [5000, 0, 0]);
});

void t.test('the system clock notifies its listeners when the machine’s clock is set', async (t) => {
  t.teardown(() => shiftWallClock(0));
  const told = new Promise<number>((resolve) => t.teardown(systemClock.onAdvance?.(resolve) ?? (() => {})));
  t.teardown(systemClock.after(60_000, () => {})); // keeps the process alive until the jump is noticed
  shiftWallClock(3_600_000);
  t.equal(await told, 0);
});

void t.test('advanceWallClock counts as elapsed time, not as a clock jump', async (t) => {
  const times = new StoredTimes(systemClock);
  const storedMs = times.of('a')('a', systemClock.nowMs() - 1000);
  const beforeMs = elapsedMs(systemClock);
  advanceWallClock(3_600_000);
  t.equal(times.of('a')('a', storedMs), storedMs);
  t.ok(elapsedMs(systemClock) >= beforeMs + 3_600_000);
});
