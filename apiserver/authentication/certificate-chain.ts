import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';
import { memoized } from '../../base/memoized.ts';

/** The maximum length of the chain from a client certificate to its CA. */
const chainLengthMax = 8;

const pemBlock = /-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/g;

const cachedBundlesMax = 8;

/** Returns the certificates in a CA bundle. They are cached, because each new connection needs them. */
export const authoritiesOf = memoized(cachedBundlesMax, (pem: string): readonly X509Certificate[] =>
  (pem.match(pemBlock) ?? []).map((block) => new X509Certificate(block)),
);

const signedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/**
 * True if one of `authorities` has signed the client's certificate, directly or through certificates that the client
 * has sent. The TLS handshake is not enough: it accepts *any* of the CAs that the port trusts. We verify each signature
 * in the chain, because the client can send whatever certificates it likes.
 */
export function chainsTo(certificate: DetailedPeerCertificate, authorities: readonly X509Certificate[]): boolean {
  let current: DetailedPeerCertificate | undefined = certificate;
  let parsed = new X509Certificate(certificate.raw);
  for (let step = 0; step < chainLengthMax; step++) {
    const own = parsed;
    if (authorities.some((authority) => authority.raw.equals(own.raw) || signedBy(own, authority))) return true;
    const above: DetailedPeerCertificate | undefined = current.issuerCertificate;
    if (above === undefined || above === current || above.raw === undefined) return false;
    const issuer = new X509Certificate(above.raw);
    if (!issuer.ca || !signedBy(own, issuer)) return false;
    current = above;
    parsed = issuer;
  }
  return false;
}
