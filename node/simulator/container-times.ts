import { jumpBetween, wallOffsetMs } from '../../base/clock.ts';
import type { Clock } from '../../base/clock.ts';

interface Timed {
  startedAtMs: number;
  readonly finishedAtMs: number;
  ending?: { atMs: number };
}

/**
 * Simulated containers note their start and their coming end by the wall clock, because these times are saved.
 * A `sleep 60` must take a minute also if that clock is set, so their times move with it.
 */
export class ContainerTimes {
  readonly #clock: Clock;
  readonly #containers: ReadonlyMap<string, Timed>;
  #offsetMs: number | undefined;

  constructor(clock: Clock, containers: ReadonlyMap<string, Timed>) {
    this.#clock = clock;
    this.#containers = containers;
  }

  /** Reads the wall clock. The times of running containers fit the result. */
  nowMs(): number {
    const offsetMs = wallOffsetMs(this.#clock);
    const nowMs = this.#clock.nowMs();
    const jumpMs = jumpBetween(this.#offsetMs ?? offsetMs, offsetMs);
    if (jumpMs !== 0 || this.#offsetMs === undefined) this.#move(jumpMs, nowMs);
    this.#offsetMs = offsetMs;
    return nowMs;
  }

  #move(jumpMs: number, nowMs: number): void {
    for (const container of this.#containers.values()) {
      if (container.startedAtMs === 0 || container.finishedAtMs !== 0) continue;
      // a saved start lies in the future if the clock was set back while the node was down
      const byMs = Math.min(jumpMs, nowMs - container.startedAtMs);
      container.startedAtMs += byMs;
      if (container.ending) container.ending.atMs += byMs;
    }
  }
}
