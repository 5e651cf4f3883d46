import { formatIp, parseCidr, parseIp, type IpAddress } from './ip-address.ts';

export type IpFamily = 'IPv4' | 'IPv6';

/** Returns the family of a valid address or CIDR block. */
export const familyOf = (address: string): IpFamily => (address.includes(':') ? 'IPv6' : 'IPv4');

const numberOf = (ip: IpAddress): bigint => ip.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);

/**
 * A block of IPv4 or IPv6 addresses:
 *
 *     10.96.0.0/16        at(1) = 10.96.0.1          subnet(24, 2) = 10.96.2.0/24
 *     fd00:10:96::/112    at(1) = fd00:10:96::1
 */
export class IpBlock {
  readonly family: IpFamily;
  /** the length of the prefix */
  readonly bits: number;
  readonly size: bigint;
  readonly #first: bigint;

  private constructor(family: IpFamily, bits: number, address: bigint) {
    this.family = family;
    this.bits = bits;
    this.size = 1n << BigInt(this.addressBits - bits);
    this.#first = (address / this.size) * this.size;
  }

  /** returns undefined for invalid text; ignores bits beyond the prefix */
  static parse(cidr: string): IpBlock | undefined {
    const parsed = parseCidr(cidr);
    return parsed && new IpBlock(parsed.ip.length === 4 ? 'IPv4' : 'IPv6', parsed.bits, numberOf(parsed.ip));
  }

  /** the length of an address: 32 or 128 */
  get addressBits(): number {
    return this.family === 'IPv4' ? 32 : 128;
  }

  /** Returns the address at `offset` from the first. */
  at(offset: number | bigint): string {
    const address = this.#first + BigInt(offset);
    return formatIp(
      Array.from({ length: this.addressBits / 8 }, (_, i) =>
        Number((address >> BigInt(this.addressBits - 8 * (i + 1))) & 255n),
      ),
    );
  }

  /** returns undefined if the address is not in this block */
  offsetOf(address: string): bigint | undefined {
    const ip = parseIp(address);
    if (ip === undefined || ip.length * 8 !== this.addressBits) return undefined;
    const offset = numberOf(ip) - this.#first;
    return offset >= 0n && offset < this.size ? offset : undefined;
  }

  overlaps(other: IpBlock): boolean {
    if (this.family !== other.family) return false;
    return this.#first < other.#first + other.size && other.#first < this.#first + this.size;
  }

  /** Returns how many subnets with the prefix length `bits` fit into this block. */
  countOf(bits: number): number {
    return bits < this.bits ? 0 : 2 ** (bits - this.bits);
  }

  /** Returns the `n`th subnet with the prefix length `bits`, counting from 0. */
  subnet(bits: number, n: number): IpBlock {
    return new IpBlock(this.family, bits, this.#first + (BigInt(n) << BigInt(this.addressBits - bits)));
  }

  toString(): string {
    return `${this.at(0)}/${this.bits}`;
  }
}

/** Splits a string such as `10.244.0.0/16,fd00:10:244::/56`, Kubernetes' format for one item per IP family. */
export const familyItems = (text: string): string[] => (text === '' ? [] : text.split(','));
