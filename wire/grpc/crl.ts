import 'reflect-metadata'; // must be imported before @peculiar/x509
import * as x509 from '@peculiar/x509';

const plain = (serial: string): string => serial.toLowerCase().replace(/^0+(?=.)/, '');

/** Returns the serial numbers in a certificate revocation list (DER or PEM). Throws if it is invalid. */
export function revokedSerials(content: Buffer): ReadonlySet<string> {
  const pem = content.toString('latin1').includes('-----BEGIN');
  const list = new x509.X509Crl(pem ? content.toString('latin1') : new Uint8Array(content));
  // RFC 5280 (5.1.2.5) requires `nextUpdate`. Without it, the parser would find no revoked certificates
  if (list.nextUpdate === undefined) throw new Error('a certificate revocation list must have a nextUpdate field');
  return new Set(list.entries.map(({ serialNumber }) => plain(serialNumber)));
}

export const isRevoked = (serials: ReadonlySet<string>, serial: string): boolean => serials.has(plain(serial));
