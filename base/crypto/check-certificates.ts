import { X509Certificate } from 'node:crypto';

/** Returns `pem`. Throws if it has no usable certificate, because TLS would accept it as a CA and then trust nobody. */
export function checkCertificates(pem: string): string {
  try {
    void new X509Certificate(pem);
    return pem;
  } catch (error) {
    throw new Error('a certificate in PEM format is expected', { cause: error });
  }
}
