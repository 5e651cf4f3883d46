/** A failed webhook call. The messages are those of Go's HTTP client and client-go. */
import type { PeerCertificate } from 'node:tls';
import { genericStatus } from './generic-status.ts';
import { hostPort } from '../../base/net/host-port.ts';

export class WebhookCallFailure extends Error {
  override readonly name = 'WebhookCallFailure';
  /** the status of the response; 0 if there was none */
  readonly code: number;
  /** true if the response has a Retry-After */
  readonly asksForRetry: boolean;

  constructor(message: string, { code = 0, asksForRetry = false, cause }: Partial<WebhookCallFailure> = {}) {
    super(message, { cause });
    this.code = code;
    this.asksForRetry = asksForRetry;
  }
}

const untrusted: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
]);

const notTrusted = (why: string): string => `tls: failed to verify certificate: x509: ${why}`;

/** Describes the error of a connection to `host`. */
export function connectionErrorText(error: NodeJS.ErrnoException, host: string, port: number): string {
  const address = hostPort(host, port);
  const { code = '' } = error;
  if (untrusted.has(code)) return notTrusted('certificate signed by unknown authority');
  switch (code) {
    case 'ECONNREFUSED':
      return `dial tcp ${address}: connect: connection refused`;
    case 'ENOTFOUND':
      return `dial tcp: lookup ${host}: no such host`;
    case 'EHOSTUNREACH':
      return `dial tcp ${address}: connect: no route to host`;
    case 'ENETUNREACH':
      return `dial tcp ${address}: connect: network is unreachable`;
    case 'CERT_HAS_EXPIRED':
      return notTrusted('certificate has expired or is not yet valid');
    case 'ERR_TLS_CERT_ALTNAME_INVALID': {
      const { cert, host: wanted } = error as { cert?: PeerCertificate; host?: string };
      const names = (cert?.subjectaltname ?? '').split(', ').map((name) => name.replace(/^[^:]*:/, ''));
      return notTrusted(`certificate is valid for ${names.join(', ')}, not ${wanted}`);
    }
    case 'ECONNRESET':
      return 'EOF';
    default:
      return error.message;
  }
}

const shownCharactersMax = 2048;

/** Describes an unsuccessful response. */
export const refusalText = (code: number, body: string): string =>
  code === 403 ? 'forbidden' : genericStatus(code, body.trim().slice(0, shownCharactersMax) || 'unknown')[1];
