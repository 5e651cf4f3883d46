import { crc32c } from '../../../base/crypto/crc32c.ts';

const maskDelta = 0xa282ead8;

/**
 * True if `masked` is the checksum of `bytes`. LevelDB masks a checksum by rotating it and adding a constant, because a
 * checksum of data that contains its own checksum is weak.
 */
export function maskedCrcFits(bytes: Uint8Array, masked: number): boolean {
  const rotated = (masked - maskDelta) >>> 0;
  return crc32c(bytes) === ((rotated << 15) | (rotated >>> 17)) >>> 0;
}
