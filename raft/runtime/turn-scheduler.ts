import type { Clock } from '../../base/clock.ts';
import { inMicrotask } from '../../base/time/microtask.ts';

/**
 * Schedules a member's turns; a turn handles one Ready. A turn runs at once (`now`), after the current event (`next`)
 * or after all pending events (`wake`), but never inside another turn. `wake` costs an event loop iteration, so call it
 * only when there is work.
 */
export class TurnScheduler {
  readonly #clock: Clock;
  readonly #turn: () => void;
  #scheduled = false;
  #isNext = false;
  #running = false;
  #stopped = false;

  /** `turn` must not throw */
  constructor(clock: Clock, turn: () => void) {
    this.#clock = clock;
    this.#turn = turn;
  }

  wake(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#clock.soon(() => {
      this.#scheduled = false;
      this.now();
    });
  }

  next(): void {
    if (this.#isNext) return;
    this.#isNext = true;
    inMicrotask(() => {
      this.#isNext = false;
      this.now();
    });
  }

  now(): void {
    if (this.#stopped) return;
    if (this.#running) {
      this.wake();
      return;
    }
    this.#running = true;
    this.#turn();
    this.#running = false;
  }

  stop(): void {
    this.#stopped = true;
  }
}
