import type { Clock } from '../clock.ts';

/** the minimum time between two calls of `expire`, even if the deadlines are closer together */
const pauseMs = 100;
/** Caps the timer's delay, because Node.js allows at most 24 days. Waking before a deadline is harmless. */
const restMsMax = 24 * 60 * 60 * 1000;

/**
 * One timer for many deadlines: it is set to the earliest deadline. While there is none, no timer is set, so an idle
 * process is never woken.
 */
export class DeadlineTimer {
  readonly #clock: Clock;
  readonly #expire: (nowMs: number) => number;
  #atMs = Infinity;
  #notBeforeMs = -Infinity;
  #cancel = (): void => {};
  #stopped = false;

  /** `expire` handles expired items, and returns the next deadline on the monotonic clock, or Infinity for none */
  constructor(clock: Clock, expire: (nowMs: number) => number) {
    this.#clock = clock;
    this.#expire = expire;
  }

  /**
   * Adds a deadline. It is cheap enough to call for each request: usually it is just a comparison with the nearest
   * deadline.
   */
  expect(deadlineMs: number): void {
    if (deadlineMs >= this.#atMs || this.#stopped) return;
    this.#cancel();
    this.#atMs = Math.max(deadlineMs, this.#notBeforeMs);
    const restMs = Math.max(0, Math.ceil(this.#atMs - this.#clock.monotonicMs()));
    this.#cancel = this.#clock.after(Math.min(restMs, restMsMax), () => this.#fire());
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  #fire(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#atMs = Infinity;
    this.#notBeforeMs = nowMs + pauseMs;
    this.expect(this.#expire(nowMs));
  }
}
