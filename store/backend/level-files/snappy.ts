const bytesMax = 256 * 1024 * 1024;
/** up to this size, a loop copies bytes faster than `Buffer.copy` */
const loopBytesMax = 32;
const literal = 0;
const shortCopy = 1;

/** Appends `length` bytes from `back` bytes earlier. If `length` exceeds `back`, the bytes repeat. */
function copyEarlier(out: DataView, start: number, length: number, back: number): void {
  const end = start + length;
  // copying four bytes at a time needs a distance of at least four. For a shorter pattern, copy from four repetitions
  // back, where the bytes are the same
  const distance = back < 4 ? 4 * back : back;
  let at = start;
  for (; at < end && at - distance < start - back; at++) out.setUint8(at, out.getUint8(at - back));
  for (; at + 4 <= end; at += 4) out.setInt32(at, out.getInt32(at - distance, true), true);
  for (; at < end; at++) out.setUint8(at, out.getUint8(at - back));
}

/**
 * Snappy's raw format: the length of the content as a varint, then pieces. Each piece is either literal or a copy of
 * earlier output. The two low bits of its first byte tell which.
 * https://github.com/google/snappy/blob/main/format_description.txt
 *
 *     0c 08 61 62 63 15 03     12 bytes: the literal "abc", then 9 bytes from 3 back: abcabcabcabc
 *
 * Returns undefined if the input is malformed.
 */
export function unsnappy(
  bytes: Buffer,
  allocate = (size: number): Buffer => Buffer.allocUnsafe(size),
): Buffer | undefined {
  const end = bytes.length;
  let at = 0;
  let total = 0;
  do total += (bytes[at]! & 0x7f) * 2 ** (7 * at);
  while (bytes[at++]! >= 0x80 && at < 5);
  if (at > end || total > bytesMax) return undefined;
  const out = allocate(total);
  const view = new DataView(out.buffer, out.byteOffset, total);
  let have = 0;
  while (at < end) {
    const tag = bytes[at++]!;
    const kind = tag & 3;
    const high = tag >> 2;
    // after the first byte comes the distance of a copy, or the length of a long literal
    const numberBytes = kind === literal ? Math.max(0, high - 59) : 1 << (kind - 1);
    if (at + numberBytes > end) return undefined;
    let number = numberBytes === 0 ? high : 0;
    for (let i = numberBytes - 1; i >= 0; i--) number = number * 256 + bytes[at + i]!;
    at += numberBytes;
    const length = kind === literal ? number + 1 : kind === shortCopy ? (high & 7) + 4 : high + 1;
    if (have + length > total) return undefined;
    if (kind === literal) {
      if (at + length > end) return undefined;
      if (length > loopBytesMax) bytes.copy(out, have, at, at + length);
      else for (let i = 0; i < length; i++) out[have + i] = bytes[at + i]!;
      at += length;
    } else {
      const back = kind === shortCopy ? ((tag >> 5) << 8) | number : number;
      if (back === 0 || back > have) return undefined;
      copyEarlier(view, have, length, back);
    }
    have += length;
  }
  return have === total ? out : undefined;
}
