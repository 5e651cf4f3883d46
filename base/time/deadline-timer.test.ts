import t from 'tap';
import { systemClock, type Clock } from '../clock.ts';
import { DeadlineTimer } from './deadline-timer.ts';

/** A manual clock, whose timers fire only when the test advances it. */
function manualClock(): Clock & { ms: number; timers: { atMs: number; action: () => void }[]; pass(ms: number): void } {
  return {
    ...systemClock,
    ms: 0,
    timers: [],
    monotonicMs() {
      return this.ms;
    },
    after(delayMs, action) {
      const timer = { atMs: this.ms + delayMs, action };
      this.timers.push(timer);
      return () => (this.timers = this.timers.filter((other) => other !== timer));
    },
    pass(ms) {
      this.ms += ms;
      const due = this.timers.filter(({ atMs }) => atMs <= this.ms);
      this.timers = this.timers.filter(({ atMs }) => atMs > this.ms);
      for (const { action } of due) action();
    },
  };
}

void t.test('DeadlineTimer wakes at the next deadline, and sets no timer while there is none', (t) => {
  const clock = manualClock();
  const deadlines = new Set<number>();
  const looks: number[] = [];
  const timer = new DeadlineTimer(clock, (nowMs) => {
    looks.push(nowMs);
    for (const deadline of deadlines) if (deadline <= nowMs) deadlines.delete(deadline);
    return Math.min(...deadlines);
  });
  const add = (deadline: number): void => {
    deadlines.add(deadline);
    timer.expect(deadline);
  };
  t.equal(clock.timers.length, 0);
  add(5000);
  add(6000);
  add(3000);
  t.equal(clock.timers.length, 1, 'one timer');
  for (let i = 0; i < 100; i++) clock.pass(100);
  t.strictSame(looks, [3000, 5000, 6000]);
  t.equal(clock.timers.length, 0);
  for (let i = 1; i <= 50; i++) add(clock.ms + i);
  for (let i = 0; i < 50; i++) clock.pass(10);
  t.ok(looks.length <= 5, 'nearby deadlines share one wake-up');
  t.equal(deadlines.size, 0);
  add(clock.ms + 1);
  timer.stop();
  t.equal(clock.timers.length, 0);
  t.end();
});
