import { randomBytes } from 'node:crypto';

/** Returns a random serial number for a certificate, in hex. */
export function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x01; // positive and without a leading zero
  return bytes.toString('hex');
}
