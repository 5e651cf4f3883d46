import type { Clock } from '../../base/clock.ts';

/**
 * Schedules a member's turns; a turn handles one Ready. A turn runs either at once (`now`) or after all pending
 * callbacks (`wake`), but never inside another turn. Even an empty turn costs an event loop iteration, so call `wake`
 * only when there is work.
 */
export class TurnScheduler {
  readonly #clock: Clock;
  readonly #turn: () => void;
  #scheduled = false;
  #running = false;
  #stopped = false;

  /** `turn` must not throw */
  constructor(clock: Clock, turn: () => void) {
    this.#clock = clock;
    this.#turn = turn;
  }

  get isRunning(): boolean {
    return this.#running;
  }

  wake(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#clock.soon(() => {
      this.#scheduled = false;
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
