import { jumpBetween, wallOffsetMs, type Clock } from '../../base/clock.ts';

interface Timed {
  startedAtMs: number;
  readonly finishedAtMs: number;
  ending?: { atMs: number };
}

/**
 * Simulated containers record their start and planned exit in wall clock time, because these times must survive a
 * restart. A `sleep 60` must take a minute even if that clock jumps, so this class shifts the times by each jump.
 */
export class ContainerTimes {
  readonly #clock: Clock;
  readonly #containers: ReadonlyMap<string, Timed>;
  #offsetMs: number | undefined;

  constructor(clock: Clock, containers: ReadonlyMap<string, Timed>) {
    this.#clock = clock;
    this.#containers = containers;
  }

  /** Reads the wall clock. If the clock has jumped, also shifts the start and exit times of running containers. */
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
      // cap the start time at now: it can lie in the future if the clock was set back while the node was down
      const byMs = Math.min(jumpMs, nowMs - container.startedAtMs);
      container.startedAtMs += byMs;
      if (container.ending) container.ending.atMs += byMs;
    }
  }
}
