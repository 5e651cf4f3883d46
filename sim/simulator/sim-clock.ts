import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import type { EventQueue, ProcessLifetime, SimEvent } from './event-queue.ts';
import type { SimClockControl } from './types.ts';

/** 2026-01-01T00:00:00Z. Each member's wall clock starts at about this time. */
const epochMs = 1_767_225_600_000;

/** The clock of one machine. It may drift or jump, and it keeps running while the process restarts or pauses. */
export class MachineClock implements SimClockControl {
  readonly #queue: EventQueue;
  readonly #random: Random;
  /** The longest delay of a `soon` callback. It simulates a busy event loop: messages may arrive during the delay. */
  readonly #turnUsMax: number;
  /** local microseconds per global microsecond */
  #rate = 1;
  #localAtUs: number;
  #globalAtUs: number;
  #wallOffsetMs: number;

  constructor(queue: EventQueue, random: Random, turnUsMax: number) {
    this.#queue = queue;
    this.#random = random;
    this.#turnUsMax = turnUsMax;
    this.#globalAtUs = queue.timeUs;
    this.#localAtUs = Math.floor(random.next() * 1e9);
    this.#wallOffsetMs = epochMs - this.#localAtUs / 1000 + Math.floor(random.next() * 50);
  }

  setDrift(ppm: number): void {
    this.#localAtUs = this.#localUs();
    this.#globalAtUs = this.#queue.timeUs;
    this.#rate = 1 + ppm / 1e6;
  }

  jump(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Returns a process's view of this clock. Its timers belong to `life`, and do not fire after the process ends. */
  of(life: ProcessLifetime): Clock {
    const queue = this.#queue;
    let turnUs = -1;
    const cancellation = (event: SimEvent) => (): void => {
      event.action = undefined;
    };
    return {
      nowMs: () => Math.floor(this.#localUs() / 1000 + this.#wallOffsetMs),
      monotonicMs: () => this.#localUs() / 1000,
      after: (delayMs, action) => cancellation(queue.add(this.#globalUs(delayMs), life, action)),
      every: (periodMs, action) => {
        const event: SimEvent = queue.add(this.#globalUs(periodMs), life, () => {
          // as with setInterval, the timer skips the periods that passed while the process was paused
          queue.again(event, this.#globalUs(periodMs));
          action();
        });
        return cancellation(event);
      },
      soon: (action) => {
        // all callbacks that are scheduled before the next event loop turn run in that turn, in order
        if (turnUs <= queue.timeUs) turnUs = queue.timeUs + this.#turnDelayUs();
        queue.add(turnUs - queue.timeUs, life, action);
      },
    };
  }

  #turnDelayUs(): number {
    return this.#turnUsMax === 0 ? 0 : this.#random.below(this.#turnUsMax);
  }

  #localUs(): number {
    return this.#localAtUs + (this.#queue.timeUs - this.#globalAtUs) * this.#rate;
  }

  #globalUs(delayMs: number): number {
    return Math.max(1, (delayMs * 1000) / this.#rate);
  }
}
