import 'reflect-metadata'; // must be imported before @peculiar/x509
import * as x509 from '@peculiar/x509';
import type { DetailedPeerCertificate } from 'node:tls';

/** The chain ends at a root, which is its own issuer. */
const intermediatesOf = ({ issuerCertificate: issuer }: DetailedPeerCertificate): DetailedPeerCertificate[] =>
  issuer === undefined || issuer === issuer.issuerCertificate ? [] : [issuer, ...intermediatesOf(issuer)];

const plain = (serial: string): string => serial.toLowerCase().replace(/^0+(?=.)/, '');

/** Returns the serial number of the certificate or of an intermediate CA above it, if that is revoked. */
export type FindRevoked = (certificate: DetailedPeerCertificate) => string | undefined;

/** Reads one certificate revocation list in DER, or several in PEM. Throws if one is invalid. */
export function readRevocations(content: Buffer): FindRevoked {
  const blocks = content.toString('latin1').match(/-----BEGIN X509 CRL[^]*?-----END X509 CRL-----/g);
  const lists = (blocks ?? [new Uint8Array(content)]).map((each) => revocationsIn(new x509.X509Crl(each)));
  return (leaf) => lists.map((findRevoked) => findRevoked(leaf)).find((serial) => serial !== undefined);
}

function revocationsIn(list: x509.X509Crl): FindRevoked {
  // RFC 5280 (5.1.2.5) requires `nextUpdate`. Without it, the parser would find no revoked certificates
  if (list.nextUpdate === undefined) throw new Error('a certificate revocation list must have a nextUpdate field');
  const serials = new Set(list.entries.map(({ serialNumber }) => plain(serialNumber)));
  const isListed = ({ serialNumber }: DetailedPeerCertificate): boolean => serials.has(plain(serialNumber));
  // each CA has its own serial numbers, so an intermediate may have that of a revoked client
  const isRevokedCa = (ca: DetailedPeerCertificate): boolean =>
    isListed(ca) && new x509.X509Certificate(new Uint8Array(ca.raw)).issuer === list.issuer;
  return (leaf) => (isListed(leaf) ? leaf : intermediatesOf(leaf).find(isRevokedCa))?.serialNumber;
}
