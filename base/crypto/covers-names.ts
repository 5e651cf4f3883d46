import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

/** True if the certificate is valid for all these host names and addresses. */
export const coversNames = (certificate: X509Certificate, names: readonly string[] = []): boolean =>
  names.every((name) => (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name)) !== undefined);
