import { X509Certificate, constants } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';

/** A certificate that is served to clients that request one of its host names (SNI). */
export interface NamedCertificate {
  readonly cert: string;
  readonly key: string;
  /** for example `example.org` or `*.example.org`; default: the names in the certificate */
  readonly names?: readonly string[];
}

/** The port's certificate and TLS settings. Keys and certificates are PEM. */
export interface ServingTls {
  readonly cert: string;
  readonly key: string;
  /** certificates for clients that request one of their names (SNI) */
  readonly sni?: readonly NamedCertificate[];
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3';
  /** cipher names in OpenSSL's notation, separated by `:` */
  readonly ciphers?: string;
  /** called periodically. Returns the new certificates, or undefined if they have not changed */
  readonly renewed?: () => Renewed | undefined;
  /** returns the last certificates that `renewed` has read */
  readonly latest?: () => Renewed | undefined;
}

export interface Renewed {
  readonly cert: string;
  readonly key: string;
  readonly sni?: readonly NamedCertificate[];
  /** the CA certificates that verify client certificates */
  readonly clientCa?: string;
  readonly requestHeaderCa?: string;
}

const sanName = /(?:^|, )(?:DNS|IP Address):([^,\s]+)/g;

/** Returns a certificate's DNS and IP subject alternative names, or its common name if it has none. */
export function namesOf(cert: string): string[] {
  const { subjectAltName = '', subject } = new X509Certificate(cert);
  const listed = [...subjectAltName.matchAll(sanName)].map(([, name = '']) => name);
  if (listed.length > 0) return listed;
  return [/^CN=(.+)$/m.exec(subject)?.[1] ?? ''].filter((name) => name !== '');
}

/** Returns the options for a Node.js TLS context. Without `authorities` (client CAs), no client cert is valid. */
export function secureContext(
  { cert, key }: { readonly cert: string; readonly key: string },
  { minVersion, ciphers }: ServingTls,
  authorities: readonly string[],
): SecureContextOptions {
  // a resumed session lacks the client's intermediate certificates, which authentication needs
  const secureOptions = constants.SSL_OP_NO_TICKET;
  return {
    cert,
    key,
    ca: [...authorities],
    secureOptions,
    minVersion: minVersion ?? 'TLSv1.2',
    ...(ciphers && { ciphers }),
  };
}
