import type { DetailedPeerCertificate, SecureContext, SecureContextOptions } from 'node:tls';
import { sharedContext, type ClientPem } from '../../base/crypto/client-pem.ts';
import { trustingContext } from '../../base/crypto/trusted-certificates.ts';

/** The certificate, key and trusted CAs of a client or server, as PEM. */
export interface TlsPem {
  readonly cert: string;
  readonly key: string;
  /** trusted CAs; default: those of the system */
  readonly ca?: string | undefined;
  /** the client certificate, if it differs from the server certificate */
  readonly client?: { readonly cert: string; readonly key: string } | undefined;
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

export interface TlsSettings extends TlsPem {
  /**
   * returns the current certificates for each new connection. It must return the same object until they change. If
   * absent, this object's own `cert`, `key` and `ca` are used
   */
  readonly current?: (() => TlsPem) | undefined;
  readonly minVersion?: TlsVersion | undefined;
  readonly maxVersion?: TlsVersion | undefined;
  /** the ciphers of TLS 1.2 with OpenSSL's names, separated by `:` */
  readonly ciphers?: string | undefined;
  /** an extra check of a validly signed certificate; returns the reason to refuse it, or undefined to accept it */
  readonly refuses?: ((certificate: DetailedPeerCertificate) => string | undefined) | undefined;
  /** if true, a server refuses clients without a certificate from `ca`; default: true if there is a `ca` */
  readonly requireClientCert?: boolean | undefined;
  /** skips the verification of the server's certificate; meant only for self-signed certificates */
  readonly trustsAnybody?: boolean | undefined;
}

export const pemNow = (tls: TlsSettings): TlsPem => tls.current?.() ?? tls;

export const requiresClientCert = (tls: TlsSettings): boolean => tls.requireClientCert ?? tls.ca !== undefined;

/** Converts the settings for Node's TLS, for a server or a client. */
export function contextOf(tls: TlsSettings, pem: TlsPem, side: 'server' | 'client'): SecureContextOptions {
  const { cert, key } = (side === 'client' ? pem.client : undefined) ?? pem;
  const { minVersion, maxVersion, ciphers } = tls;
  return {
    cert,
    key,
    ...(pem.ca !== undefined && { ca: pem.ca }),
    ...(minVersion !== undefined && { minVersion }),
    ...(maxVersion !== undefined && { maxVersion }),
    ...(ciphers !== undefined && { ciphers, honorCipherOrder: true }),
  };
}

const clientContexts = new WeakMap<TlsSettings, { readonly pem: TlsPem; readonly context: SecureContext }>();

/** The CAs that a client trusts, and its own certificate. */
export interface ClientTls {
  /** returns the context for each new connection */
  readonly context: () => SecureContext;
  /** skips the check that the server's certificate is from a trusted CA and matches the URL's host */
  readonly trustsAnybody?: boolean | undefined;
}

export const clientTls = (tls: TlsSettings): ClientTls => ({
  context: () => clientContext(tls),
  trustsAnybody: tls.trustsAnybody,
});

export const pemTls = (pem: ClientPem): ClientTls => ({ context: sharedContext(pem) });

/**
 * Returns the context for a client's next connection.
 * It is cached, because parsing certificates takes longer than connecting.
 */
function clientContext(tls: TlsSettings): SecureContext {
  const pem = pemNow(tls);
  const known = clientContexts.get(tls);
  if (known?.pem === pem) return known.context;
  const context = trustingContext(contextOf(tls, pem, 'client'));
  clientContexts.set(tls, { pem, context });
  return context;
}
