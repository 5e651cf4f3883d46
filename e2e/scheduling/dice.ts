import { seededRandom, type Random } from '../../base/random.ts';

/** Makes random choices that are reproducible from a seed. */
export class Dice {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }
  chance(share: number): boolean {
    return this.#random.next() < share;
  }
  of<T>(...items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }
  maybe<T>(share: number, item: () => T): T | undefined {
    return this.chance(share) ? item() : undefined;
  }
  /** returns up to `max` items */
  some<T>(max: number, item: (i: number) => T): T[] {
    return Array.from({ length: this.below(max + 1) }, (_, i) => item(i));
  }
}
