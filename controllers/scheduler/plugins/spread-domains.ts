/**
 * Tracks the number of pods in each topology domain and the minimum across domains. Adding or removing a pod takes
 * constant time, because we also track how many domains have each pod count.
 *
 *     a: 3   b: 1   c: 1      →   one domain with 3, two with 1   →   least 1
 */
export class SpreadDomains {
  readonly #counts = new Map<string, number>();
  readonly #domainsWith = new Map<number, number>();
  #least = Infinity;

  constructor(counts: ReadonlyMap<string, number>) {
    for (const [value, count] of counts) {
      this.#counts.set(value, count);
      this.#countDomain(count, 1);
      this.#least = Math.min(this.#least, count);
    }
  }

  get size(): number {
    return this.#counts.size;
  }

  /** the lowest number of pods; 0 without domains */
  get least(): number {
    return this.size === 0 ? 0 : this.#least;
  }

  of(value: string): number {
    return this.#counts.get(value) ?? 0;
  }

  add(value: string, by: 1 | -1): void {
    const before = this.#counts.get(value);
    if (before === undefined) return;
    this.#counts.set(value, before + by);
    this.#countDomain(before, -1);
    this.#countDomain(before + by, 1);
    // this domain's count is the new minimum if it fell below the old minimum, or if no domain is left at that minimum
    if (before + by < this.#least || !this.#domainsWith.has(this.#least)) this.#least = before + by;
  }

  #countDomain(count: number, by: 1 | -1): void {
    const domains = (this.#domainsWith.get(count) ?? 0) + by;
    if (domains === 0) this.#domainsWith.delete(count);
    else this.#domainsWith.set(count, domains);
  }
}
