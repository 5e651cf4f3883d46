import type { Random } from '../base/random.ts';
import { backoffMs } from '../base/time/backoff-ms.ts';

export interface BackoffOptions {
  readonly baseMs: number;
  readonly maxMs: number;
}

/** An exponential backoff. Half of each delay is random, so that clients that failed together do not retry together. */
export class Backoff {
  readonly #options: BackoffOptions;
  readonly #random: Random;
  #failures = 0;

  constructor(options: BackoffOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  nextMs(): number {
    const { baseMs, maxMs } = this.#options;
    const full = backoffMs(++this.#failures, baseMs, maxMs);
    return full / 2 + (this.#random.next() * full) / 2;
  }

  reset(): void {
    this.#failures = 0;
  }
}
