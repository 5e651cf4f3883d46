/**
 * A packet here is the payload of a VXLAN datagram (RFC 7348): an 8-byte VXLAN header, a 14-byte Ethernet header, and
 * an IP packet.
 */
import { familyItems } from '../../base/net/ip-block.ts';
import { parseIp } from '../../base/net/ip-address.ts';
import type { NodePlace } from '../state/layout/layout.ts';

const etherTypeAt = 20;
const ipAt = 22;
/** The offset and length of the destination IP address, by EtherType. */
const destinations: ReadonlyMap<number, readonly [at: number, bytes: number]> = new Map([
  [0x0800, [ipAt + 16, 4]],
  [0x86dd, [ipAt + 24, 16]],
]);

/** Returns the address ranges routed to a node: its pod CIDRs and its own addresses. */
export const rangesOf = ({ podCidr, addresses }: Pick<NodePlace, 'podCidr' | 'addresses'>): string[] => [
  ...familyItems(podCidr),
  ...addresses.map((address) => `${address}/${address.includes(':') ? 128 : 32}`),
];

/** A routing table that looks up a packet by its destination IP. Prefix lengths must be multiples of 8. */
export class PacketRoutes<T> {
  /** keyed by the address length (4 or 16), followed by the bytes of the prefix */
  readonly #owners = new Map<string, T>();
  readonly #prefixBytes = new Set<number>();

  constructor(owners: readonly { readonly to: T; readonly ranges: readonly string[] }[]) {
    for (const { to, ranges } of owners) {
      for (const [address = '', bits] of ranges.map((range) => range.split('/'))) {
        const bytes = Buffer.from(parseIp(address) ?? []);
        this.#prefixBytes.add(Number(bits) / 8);
        this.#owners.set(`${bytes.length} ${bytes.toString('latin1', 0, Number(bits) / 8)}`, to);
      }
    }
  }

  find(packet: Buffer): T | undefined {
    const [at, bytes] = (packet.length > ipAt && destinations.get(packet.readUInt16BE(etherTypeAt))) || [Infinity, 0];
    if (packet.length < at + bytes) return undefined;
    for (const prefix of this.#prefixBytes) {
      const owner = this.#owners.get(`${bytes} ${packet.toString('latin1', at, at + prefix)}`);
      if (owner !== undefined) return owner;
    }
    return undefined;
  }
}

/** On a stream, each packet has a two-byte length prefix. */
export function framed(packet: Buffer): [Buffer, Buffer] {
  const length = Buffer.allocUnsafe(2);
  length.writeUInt16BE(packet.length);
  return [length, packet];
}

/** Splits a stream into packets. It buffers at most one packet, and copies each byte at most once. */
export class PacketSplitter {
  readonly #onPacket: (packet: Buffer) => void;
  #parts: Buffer[] = [];
  #missing = 2;
  #isLength = true;

  constructor(onPacket: (packet: Buffer) => void) {
    this.#onPacket = onPacket;
  }

  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + this.#missing);
      at += part.length;
      this.#missing -= part.length;
      this.#parts.push(part);
      if (this.#missing > 0) return;
      const whole = this.#parts.length === 1 ? part : Buffer.concat(this.#parts);
      const length = this.#isLength ? whole.readUInt16BE() : 0;
      if (!this.#isLength) this.#onPacket(whole);
      this.#parts = [];
      this.#missing = length || 2;
      this.#isLength = length === 0;
    }
  }
}
