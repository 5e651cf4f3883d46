/** CRC-32C (Castagnoli, RFC 3720 appendix B.4), eight bytes per step. node:zlib has only plain CRC-32. */

const polynomial = 0x82f63b78;
const lanes = 8;
/** For fewer bytes, creating a DataView costs more than it saves. */
const viewBytesMin = 64;

function makeTables(): Int32Array {
  const tables = new Int32Array(256 * lanes);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    tables[byte] = crc;
  }
  for (let byte = 0; byte < 256; byte++) {
    let crc = tables[byte]!;
    for (let lane = 1; lane < lanes; lane++) {
      crc = tables[crc & 0xff]! ^ (crc >>> 8);
      tables[lane * 256 + byte] = crc;
    }
  }
  return tables;
}

const table = makeTables();

/**
 * Returns the checksum of `bytes` from `start` to `end`, continued from `seed`: crc32c(b, crc32c(a)) is the checksum of
 * a followed by b.
 */
export function crc32c(bytes: Uint8Array, seed = 0, start = 0, end = bytes.length): number {
  let crc = ~seed;
  let i = start;
  if (end - start >= viewBytesMin) {
    const words = new DataView(bytes.buffer, bytes.byteOffset, end);
    for (const last = end - lanes; i <= last; i += lanes) {
      const low = words.getInt32(i, true) ^ crc;
      const high = words.getInt32(i + 4, true);
      crc =
        table[high >>> 24]! ^
        table[256 + ((high >>> 16) & 0xff)]! ^
        table[512 + ((high >>> 8) & 0xff)]! ^
        table[768 + (high & 0xff)]! ^
        table[1024 + (low >>> 24)]! ^
        table[1280 + ((low >>> 16) & 0xff)]! ^
        table[1536 + ((low >>> 8) & 0xff)]! ^
        table[1792 + (low & 0xff)]!;
    }
  }
  for (; i < end; i++) crc = table[(crc ^ bytes[i]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}

/**
 * Locates a single flipped bit in `length` bytes. `difference` is the XOR of the expected and the actual checksum, and
 * depends only on the bit's distance from the end. Returns the index of its byte, or -1 if there is no such bit.
 */
export function flippedByte(length: number, difference: number): number {
  const changes = Array.from({ length: 8 }, (_, bit) => table[1 << bit]!);
  for (let at = length - 1; at >= 0; at--) {
    for (let bit = 0; bit < 8; bit++) {
      const change = changes[bit]!;
      if (change >>> 0 === difference) return at;
      changes[bit] = table[change & 0xff]! ^ (change >>> 8);
    }
  }
  return -1;
}
