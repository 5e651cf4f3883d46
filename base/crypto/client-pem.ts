import type { SecureContext } from 'node:tls';
import { trustingContext } from './trusted-certificates.ts';

/** A client's PEM strings: the CA certificate that verifies the server, and optionally a client certificate and key. */
export interface ClientPem {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** called for each new connection to get the latest PEM strings; must return the same object until they change */
  readonly current?: () => ClientPem;
}

export const clientPemNow = (pem: ClientPem): ClientPem => pem.current?.() ?? pem;

/** Caches the TLS context for a client's connections, because parsing the strings takes longer than connecting. */
export function sharedContext(pem: ClientPem): () => SecureContext {
  let known: { readonly pem: ClientPem; readonly context: SecureContext } | undefined;
  return () => {
    const now = clientPemNow(pem);
    const { ca, cert, key } = now;
    if (known?.pem !== now) known = { pem: now, context: trustingContext({ ca, cert, key }) };
    return known.context;
  };
}
