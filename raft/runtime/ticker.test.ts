import t from 'tap';
import type { Clock } from '../../base/clock.ts';
import { Ticker, type TickerOptions } from './ticker.ts';

const tickMs = 25;

/** A clock that only the test advances. It supports one `after` timer and one `every` timer (the beat). */
class StillClock implements Clock {
  ms = 0;
  fired = 0;
  #timer: { atMs: number; action: () => void } | undefined;
  #beat: { periodMs: number; atMs: number; action: () => void } | undefined;
  nowMs = (): number => this.ms;
  monotonicMs = (): number => this.ms;
  soon(): void {
    throw new Error('a ticker must not call soon()');
  }
  /** fires at multiples of the period, like the system clock */
  every(periodMs: number, action: () => void): () => void {
    this.#beat = { periodMs, atMs: (Math.floor(this.ms / periodMs) + 1) * periodMs, action };
    return () => (this.#beat = undefined);
  }
  after(delayMs: number, action: () => void): () => void {
    const timer = { atMs: this.ms + delayMs, action };
    this.#timer = timer;
    return () => {
      if (this.#timer === timer) this.#timer = undefined;
    };
  }
  /** Advances the clock by `ms`. For the first `lateMs` of that time, the process is stalled and no timer fires. */
  pass(ms: number, lateMs = 0): void {
    const endMs = this.ms + ms;
    this.ms += lateMs;
    for (;;) {
      const timer = this.#timer;
      const beat = this.#beat;
      const nextMs = Math.min(timer?.atMs ?? Infinity, beat?.atMs ?? Infinity);
      if (nextMs > endMs) break;
      this.ms = Math.max(this.ms, nextMs);
      if (beat?.atMs === nextMs) {
        beat.atMs = (Math.floor(this.ms / beat.periodMs) + 1) * beat.periodMs;
        beat.action();
      } else {
        this.#timer = undefined;
        this.fired++;
        timer!.action();
      }
    }
    this.ms = Math.max(this.ms, endMs);
  }
}

function start(options: Partial<TickerOptions>) {
  const clock = new StillClock();
  const seen = { ticks: 0, pauses: 0 };
  const ticker = new Ticker({
    clock,
    tickMs,
    pauseMs: 1000,
    tick: () => seen.ticks++,
    onPause: () => seen.pauses++,
    ticksAtRest: () => 1,
    isBusy: () => false,
    ...options,
  });
  return { clock, seen, ticker };
}

void t.test('the tick count keeps up with the clock, even if the timer skips idle ticks', (t) => {
  for (const rest of [1, 3, 4, 8, 40]) {
    const { clock, seen } = start({ ticksAtRest: () => rest });
    clock.pass(10_000);
    t.ok(Math.abs(seen.ticks - 400) <= 10, `${rest}: ${seen.ticks} ticks`);
    t.equal(
      clock.fired,
      Math.floor(400 / Math.min(rest, 20)),
      'the timer fires only for the last tick of each idle period',
    );
  }
  t.end();
});

void t.test('an idle member ticks on the periodic beat of the process, without its own timer', (t) => {
  let rest = 40;
  let beats = 0;
  const { clock, seen, ticker } = start({ ticksAtRest: () => rest, beatMs: 500, onBeat: () => beats++ });
  clock.pass(500);
  clock.fired = 0;
  clock.pass(10_000);
  t.equal(clock.fired, 0);
  t.equal(beats, 21);
  t.ok(Math.abs(seen.ticks - 420) <= 1, `${seen.ticks} ticks`);
  rest = 4;
  ticker.look();
  clock.pass(400);
  t.equal(clock.fired, 4, 'the timer fires if a tick is needed between two beats');
  clock.pass(5000, 5000);
  t.equal(seen.pauses, 1, 'a pause is detected');
  t.end();
});

void t.test('catchUp runs the due ticks at once, so that a message is handled after them', (t) => {
  const { clock, seen, ticker } = start({ ticksAtRest: () => 8 });
  clock.pass(80);
  t.equal(seen.ticks, 0);
  ticker.catchUp();
  t.equal(seen.ticks, 3);
  clock.pass(190);
  t.equal(seen.ticks, 3, 'the idle period restarts after catchUp');
  clock.pass(100);
  t.equal(seen.ticks, 11, 'the skipped ticks run afterwards');
  t.end();
});

void t.test('look() wakes the ticker early if a tick is needed sooner', (t) => {
  let rest = 8;
  const { clock, seen, ticker } = start({ ticksAtRest: () => rest });
  clock.pass(60);
  rest = 1;
  ticker.look();
  clock.pass(1);
  t.equal(seen.ticks, 2, 'the due ticks have run');
  clock.pass(25);
  t.equal(seen.ticks, 3);
  t.end();
});

void t.test('missed ticks are run after a short delay, but dropped after a long pause', (t) => {
  const delayed = start({ ticksAtRest: () => 4 });
  delayed.clock.pass(600, 600);
  t.equal(delayed.seen.ticks, 8, 'four scheduled ticks, and four for the delay');
  t.equal(delayed.ticker.lateMaxMs, 500);
  const paused = start({ ticksAtRest: () => 4 });
  paused.clock.pass(5000, 5000);
  t.strictSame(paused.seen, { ticks: 1, pauses: 1 });
  t.ok(paused.ticker.hasJustSlept);
  paused.clock.pass(101);
  t.notOk(paused.ticker.hasJustSlept);
  t.end();
});
