import type { RecordNumbers } from './types.ts';

const fnvOffset = 0x811c9dc5 | 0;
const fnvPrime = 0x01000193;

/** Hashes `length` bytes at offset `from` with FNV-1a. `hash` is the result for the bytes before them. */
export function bytesHash(bytes: DataView, from: number, length: number, hash = fnvOffset): number {
  const end = from + length;
  let h = Math.imul(hash ^ length, fnvPrime);
  let at = from;
  // reading four bytes at once saves three bounds checks
  for (; at + 4 <= end; at += 4) {
    const word = bytes.getInt32(at, true);
    h = Math.imul(h ^ (word & 255), fnvPrime);
    h = Math.imul(h ^ ((word >> 8) & 255), fnvPrime);
    h = Math.imul(h ^ ((word >> 16) & 255), fnvPrime);
    h = Math.imul(h ^ (word >>> 24), fnvPrime);
  }
  for (; at < end; at++) h = Math.imul(h ^ bytes.getUint8(at), fnvPrime);
  return h;
}

function overNumber(hash: number, value: number): number {
  const h = Math.imul(hash ^ (value >>> 0), fnvPrime);
  return Math.imul(h ^ Math.floor(value / 4294967296), fnvPrime);
}

/**
 * A 32-bit hash of a record; `content` is the `bytesHash` of its key and value. The hash of a store is the sum of its
 * records' hashes, so it is easy to update. For the hash at an earlier revision, subtract the hashes of later records.
 */
export function recordHash(content: number, record: RecordNumbers): number {
  let h = overNumber(content, record.modRevision);
  h = overNumber(h, record.sub);
  h = overNumber(h, record.createRevision);
  h = overNumber(h, record.version);
  if (record.lease !== 0n) h = overNumber(h, Number(BigInt.asUintN(48, record.lease)));
  // mix the bits, because the hashes are summed, and the low bits of FNV are poorly distributed
  h ^= h >>> 16;
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
