import { familyItems, IpBlock, type IpFamily } from '../../../base/net/ip-block.ts';

/** An IPv6 range contains far more addresses than a cluster needs, so only the first ones are used. */
const sizeMax = 2 ** 32;
const prefixes = { IPv4: { min: 8, max: 30 }, IPv6: { min: 64, max: 126 } } as const;

/** A range of cluster IPs for Services, in one IP family. */
export class ServiceRange {
  readonly cidr: string;
  readonly family: IpFamily;
  /** the number of addresses, including the network and broadcast addresses */
  readonly size: number;
  readonly #block: IpBlock;

  constructor(cidr: string) {
    const block = IpBlock.parse(cidr);
    if (block === undefined || block.bits < prefixes[block.family].min || block.bits > prefixes[block.family].max) {
      const known = Object.entries(prefixes).map(([family, { min, max }]) => `${family} with /${min} to /${max}`);
      throw new Error(`invalid service cluster IP range ${JSON.stringify(cidr)}: use ${known.join(' or ')}`);
    }
    this.cidr = cidr;
    this.family = block.family;
    this.size = Number(block.size) > sizeMax ? sizeMax : Number(block.size);
    this.#block = block;
  }

  /** Returns an address by its offset. `at(1)` is the first usable one. */
  at(offset: number): string {
    return this.#block.at(offset);
  }

  /** True for a usable address, false for the network and broadcast addresses. */
  contains(ip: string): boolean {
    const offset = this.#block.offsetOf(ip);
    if (offset === undefined || offset === 0n) return false;
    return this.family === 'IPv6' || offset < this.#block.size - 1n;
  }

  /**
   * The number of addresses at the start of the range that are kept for Services that request a specific IP. Other
   * Services get such an address only if the rest of the range is full.
   */
  get staticBand(): number {
    if (this.size <= 16) return 0;
    return Math.min(256, Math.max(16, Math.floor(this.size / 16)));
  }
}

/**
 * The address ranges for Services: the configured ones (at most one per IP family), and those that ServiceCIDRs add.
 * Services that request no family use the first configured range.
 */
export class ServiceRanges {
  readonly primary: ServiceRange;
  readonly #all: readonly ServiceRange[];
  readonly #added: () => readonly ServiceRange[];

  /** `text` has the form of --service-cluster-ip-range: `10.96.0.0/16`, `fd00:10:96::/112`, or both with a comma. */
  constructor(text: string, added: () => readonly ServiceRange[] = () => []) {
    this.#added = added;
    const [primary = new ServiceRange(text), ...others] = familyItems(text).map((cidr) => new ServiceRange(cidr));
    if (others.length > 1) throw new Error('--service-cluster-ip-range must not contain more than two entries');
    if (others[0]?.family === primary.family) {
      throw new Error(
        `--service-cluster-ip-range has two ranges of ${primary.family}; the second must be of the other IP family`,
      );
    }
    this.primary = primary;
    this.#all = [primary, ...others];
  }

  get families(): readonly IpFamily[] {
    return this.#all.map(({ family }) => family);
  }

  of(family: string | undefined): ServiceRange | undefined {
    return this.#all.find((range) => range.family === family);
  }

  /** Returns the ranges from which Services get addresses of the family, in allocation order. */
  allOf(family: IpFamily): ServiceRange[] {
    return [...this.#all, ...this.#added()].filter((range) => range.family === family);
  }

  contains(ip: string): boolean {
    return [...this.#all, ...this.#added()].some((range) => range.contains(ip));
  }
}
