import { familyItems, IpBlock } from '../../base/net/ip-block.ts';

const prefixBitsMin = 8;
/** The minimum number of host bits in a range: enough for the network address, the gateway and one pod. */
const hostBitsMin = 2;
/** The maximum number of addresses to use from a range. An IPv6 range has far more than any node needs. */
const countMax = 2 ** 30;

/** Allocates the addresses of one range round-robin: it takes the first free address after the last one allocated. */
class RangeAddresses {
  readonly #block: IpBlock;
  readonly count: number;
  /** the used addresses, by index. Index 0 is the address after the gateway's, such as 10.244.1.2 */
  readonly #used = new Set<number>();
  #next = 0;

  constructor(block: IpBlock) {
    this.#block = block;
    // leave out the network address, the gateway, and the last address, which is IPv4's broadcast address
    this.count = Math.min(Number(block.size) - 3, countMax);
  }

  /** the node's own address in the pods' network */
  get gateway(): string {
    return this.#block.at(1);
  }

  take(): string | undefined {
    for (let i = 0; i < this.count; i++) {
      const index = (this.#next + i) % this.count;
      if (this.#used.has(index)) continue;
      this.#use(index);
      return this.#block.at(index + 2);
    }
    return undefined;
  }

  reserve(address: string): void {
    const index = this.#indexOf(address);
    if (index !== undefined) this.#use(index);
  }

  release(address: string): void {
    const index = this.#indexOf(address);
    if (index !== undefined) this.#used.delete(index);
  }

  #use(index: number): void {
    this.#used.add(index);
    this.#next = (index + 1) % this.count;
  }

  /** Returns undefined if the address is not a pod address of this range. */
  #indexOf(address: string): number | undefined {
    const index = Number(this.#block.offsetOf(address) ?? 0n) - 2;
    return index >= 0 && index < this.count ? index : undefined;
  }
}

/** Allocates addresses of one range, or of one range for each family: `10.244.1.0/24,fd00:10:244:1::/64`. */
export class PodAddresses {
  readonly cidr: string;
  readonly #ranges: readonly RangeAddresses[];

  constructor(cidr: string) {
    const blocks = cidr.split(',').map((each) => IpBlock.parse(each));
    this.cidr = cidr;
    this.#ranges = blocks.map((block) => {
      if (block === undefined || block.bits < prefixBitsMin || block.addressBits - block.bits < hostBitsMin) {
        throw new Error(
          `invalid pod CIDR ${JSON.stringify(cidr)}: must be an IPv4 range between /8 and /30, an IPv6 range between /8 and /126, or both`,
        );
      }
      return new RangeAddresses(block);
    });
  }

  /** the node's own addresses in the pods' network, which no pod gets */
  get gateways(): string[] {
    return this.#ranges.map(({ gateway }) => gateway);
  }

  /** the number of pods that can have addresses at the same time */
  get count(): number {
    return Math.min(...this.#ranges.map(({ count }) => count));
  }

  /** Returns one address of each range, or undefined if a range is full. */
  take(): string[] | undefined {
    const taken = this.#ranges.flatMap((range) => range.take() ?? []);
    if (taken.length === this.#ranges.length) return taken;
    this.release(taken);
    return undefined;
  }

  /** Marks addresses as in use, for example after a restart. Ignores those outside the ranges. */
  reserve(addresses: readonly string[]): void {
    for (const range of this.#ranges) for (const address of addresses) range.reserve(address);
  }

  release(addresses: readonly string[]): void {
    for (const range of this.#ranges) for (const address of addresses) range.release(address);
  }
}

const halvedHostBitsMin = 4;

/**
 * Splits each range in half, for two allocators: `10.244.1.0/24` → `10.244.1.0/25`, `10.244.1.128/25`. If a range is
 * too small to split, both allocators get all of it.
 */
export function halvesOf(cidr: string): readonly [string, string] {
  const halves = familyItems(cidr).map((each) => {
    const block = IpBlock.parse(each);
    if (block === undefined || block.addressBits - block.bits < halvedHostBitsMin) return [each, each] as const;
    return [String(block.subnet(block.bits + 1, 0)), String(block.subnet(block.bits + 1, 1))] as const;
  });
  return [halves.map(([first]) => first).join(','), halves.map(([, second]) => second).join(',')];
}
