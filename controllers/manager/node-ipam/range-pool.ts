/**
 * Divides the cluster CIDR into parts, and gives each node one part as its pod CIDR:
 *
 *     10.244.0.0/16 in parts of /24  →  10.244.0.0/24, 10.244.1.0/24, …
 *
 * Parts of deleted nodes are reused last, because other programs may still have the old pods' addresses cached.
 */
import { IpBlock } from '../../../base/net/ip-block.ts';

/** at most 65,536 parts, as in Kubernetes */
const partBitsMax = 16;

/** Parses `cidr`. Throws if it cannot be divided into parts with the prefix length `bits`. */
export function checkDivision(cidr: string, bits: number): IpBlock {
  const range = IpBlock.parse(cidr);
  if (range === undefined) throw new Error(`"${cidr}" is not an IP range`);
  const mostBits = Math.min(range.addressBits, range.bits + partBitsMax);
  if (bits >= range.bits && bits <= mostBits) return range;
  throw new Error(`nodes cannot get ranges of /${bits} from ${cidr}: choose from /${range.bits} to /${mostBits}`);
}

export class RangePool {
  readonly #range: IpBlock;
  /** the length of a part's prefix */
  readonly #bits: number;
  /** the number of owners of each part. It can exceed 1, because manually set pod CIDRs can overlap */
  readonly #owners: Uint16Array;
  readonly #parts = new Map<string, readonly number[]>();
  #next = 0;

  constructor(cidr: string, bits: number) {
    this.#range = checkDivision(cidr, bits);
    this.#bits = bits;
    this.#owners = new Uint16Array(this.#range.countOf(bits));
  }

  /** Replaces an owner's ranges. Ignores ranges outside this pool. */
  set(owner: string, cidrs: readonly string[]): void {
    for (const part of this.#parts.get(owner) ?? []) this.#owners[part]!--;
    const parts = cidrs.flatMap((cidr) => this.#partsIn(cidr));
    for (const part of parts) this.#owners[part]!++;
    if (parts.length > 0) this.#parts.set(owner, parts);
    else this.#parts.delete(owner);
  }

  /** Returns the owner's part. If the owner has none, allocates a free part; undefined if all are in use. */
  take(owner: string): string | undefined {
    const [own] = this.#parts.get(owner) ?? [];
    if (own !== undefined) return this.#textOf(own);
    const count = this.#owners.length;
    for (let i = 0; i < count; i++) {
      const part = (this.#next + i) % count;
      if (this.#owners[part] !== 0) continue;
      this.#next = (part + 1) % count;
      this.#owners[part] = 1;
      this.#parts.set(owner, [part]);
      return this.#textOf(part);
    }
    return undefined;
  }

  #textOf(part: number): string {
    return String(this.#range.subnet(this.#bits, part));
  }

  /** `10.244.2.0/23` → the parts 10.244.2.0/24 and 10.244.3.0/24 */
  #partsIn(cidr: string): number[] {
    const block = IpBlock.parse(cidr);
    if (block === undefined || !block.overlaps(this.#range)) return [];
    const partSize = this.#range.size / BigInt(this.#owners.length);
    // if two CIDRs overlap, one contains the other. So a block that starts outside the pool covers the whole pool
    const first = Number((this.#range.offsetOf(block.at(0)) ?? 0n) / partSize);
    const count = block.bits <= this.#range.bits ? this.#owners.length : Math.max(1, Number(block.size / partSize));
    return Array.from({ length: count }, (_, i) => first + i);
  }
}
