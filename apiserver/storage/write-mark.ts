import { crc32 } from 'node:zlib';
import { systemRandom } from '../../base/random.ts';

const lineFeed = 0x0a;
const space = 0x20;
const tab = 0x09;
const bits = 32;
const placeholder = `\n${' '.repeat(2 * bits)}`;

/** the length of a mark */
const markBytes = placeholder.length;

function writeBits(value: Uint8Array, at: number, number: number): void {
  for (let bit = 0; bit < bits; bit++) value[at + bit] = (number >>> bit) & 1 ? tab : space;
}

function readBits(value: Uint8Array, at: number): number | undefined {
  let number = 0;
  for (let bit = 0; bit < bits; bit++) {
    const byte = value[at + bit];
    if (byte === tab) number |= 1 << bit;
    else if (byte !== space) return undefined;
  }
  return number >>> 0;
}

/**
 * Encodes JSON for the store, and appends a mark of spaces and tabs, which JSON parsers ignore. The mark encodes 32
 * random bits and a checksum. The random bits distinguish this write from others with the same content. The checksum
 * shows whether another program has changed the JSON.
 *
 *     {"kind":"ConfigMap",…}\n␉␠␠␉…
 */
export function withMark(json: string): Uint8Array {
  const value = Buffer.from(json + placeholder);
  const end = value.length - markBytes;
  writeBits(value, end + 1, systemRandom.below(2 ** bits));
  writeBits(value, end + 1 + bits, crc32(value.subarray(0, end)));
  return value;
}

/** Returns the length of the JSON before the mark. Undefined if there is no mark, or if its checksum does not match. */
export function markedJsonBytes(value: Uint8Array): number | undefined {
  const end = value.length - markBytes;
  if (end < 0 || value[end] !== lineFeed || readBits(value, end + 1) === undefined) return undefined;
  return readBits(value, end + 1 + bits) === crc32(value.subarray(0, end)) ? end : undefined;
}

/** The protobuf tag of a fixed64 field with number 15. Kubernetes' envelope message does not use that number. */
const markTag = (15 << 3) | 1;

/** Appends 64 random bits to a protobuf-encoded object, as an unknown field that all decoders skip. */
export function withProtobufMark(encoded: Uint8Array): Uint8Array {
  const mark = Uint8Array.of(markTag, ...Array.from({ length: 8 }, () => systemRandom.below(256)));
  return Buffer.concat([encoded, mark]);
}
