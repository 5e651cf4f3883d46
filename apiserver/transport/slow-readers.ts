import { InFlight } from '../../base/in-flight.ts';
import { systemClock } from '../../base/clock.ts';

/** A response that the client has not completely read. */
export interface OpenAnswer {
  /** the time at which the client stopped reading pending data; undefined if no data is pending */
  readonly waitsSinceMs: number | undefined;
  /** how long the client may stall without reading; Infinity for no limit */
  readonly timeoutMs: number;
  /** aborts the response. If the client still reads nothing, a second call closes the whole connection */
  cut(): void;
}

const checksPerLimit = 4;
const periodMsMax = 5_000;

/**
 * Responses occupy memory until clients have read them, so this disconnects clients that read nothing for too long.
 * One periodic check of all responses is cheaper than a timer for each.
 */
export class SlowReaders {
  readonly #answers = new InFlight<OpenAnswer, OpenAnswer>();
  #cancel = (): void => {};

  /** Starts the periodic check. `limitMs` is the lowest `timeoutMs` that any response can have. */
  start(limitMs: number): void {
    if (!Number.isFinite(limitMs)) return;
    this.#cancel = systemClock.every(Math.min(limitMs / checksPerLimit, periodMsMax), () => this.#check());
  }

  add(answer: OpenAnswer): void {
    this.#answers.set(answer, answer);
  }

  delete(answer: OpenAnswer): void {
    this.#answers.delete(answer);
  }

  #check(): void {
    const nowMs = systemClock.monotonicMs();
    for (const answer of this.#answers.values()) {
      const { waitsSinceMs, timeoutMs } = answer;
      if (waitsSinceMs !== undefined && nowMs - waitsSinceMs > timeoutMs) answer.cut();
    }
  }

  stop(): void {
    this.#cancel();
  }
}
