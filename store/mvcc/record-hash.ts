/** Hashes the bytes with FNV-1a, using `hash` as the initial value. */
function overBytes(hash: number, bytes: Uint8Array): number {
  const { length } = bytes; // read once, or V8's mid-tier compiler calls the getter for each byte
  let h = Math.imul(hash ^ length, 0x01000193);
  for (let i = 0; i < length; i++) h = Math.imul(h ^ bytes[i]!, 0x01000193);
  return h;
}

function overNumber(hash: number, value: number): number {
  const h = Math.imul(hash ^ (value >>> 0), 0x01000193);
  return Math.imul(h ^ Math.floor(value / 4294967296), 0x01000193);
}

/**
 * A 32-bit hash of a record. The hash of a store is the sum of its records' hashes, so it is easy to update
 * with each change. To get the store's hash at an earlier revision, subtract the hashes of later records.
 */
export function recordHash(
  key: Uint8Array,
  value: Uint8Array,
  modRevision: number,
  sub: number,
  createRevision: number,
  version: number,
  lease: bigint,
): number {
  let h = overBytes(0x811c9dc5, key);
  h = overBytes(h, value);
  h = overNumber(h, modRevision);
  h = overNumber(h, sub);
  h = overNumber(h, createRevision);
  h = overNumber(h, version);
  if (lease !== 0n) h = overNumber(h, Number(BigInt.asUintN(48, lease)));
  // mix the bits, because the hashes are summed, and the low bits of FNV are poorly distributed
  h ^= h >>> 16;
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
