import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { TestClock } from '../testing/test-clock.ts';
import { silentLog } from '../log.ts';
import { seededRandom } from '../random.ts';
import { PeriodicTask } from './periodic-task.ts';

void t.test('rounds never overlap, continue after a failure, and end with stop', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const clock = new TestClock();
    const open: (() => void)[] = [];
    const round = () => new Promise<void>((done, fail) => open.push(random.below(2) ? done : () => fail(new Error())));
    const task = new PeriodicTask({ clock, log: silentLog, periodMs: 10, what: 'work' }, round);
    const start = () => void task.start().catch(() => {});
    const steps = [start, () => void task.now(), () => clock.advance(10), () => open.pop()?.()];
    let openMax = 0;
    for (let i = 0; i < 50; i++) {
      steps[random.below(4)]!();
      await setImmediate();
      openMax = Math.max(openMax, open.length);
    }
    task.schedule();
    clock.advance(10);
    const stopped = task.stop();
    open.pop()!();
    await stopped;
    clock.advance(10);
    await task.now();
    t.strictSame({ openMax, open }, { openMax: 1, open: [] }, `seed ${seed}`);
  }
});
