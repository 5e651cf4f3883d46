import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { DetailedPeerCertificate } from 'node:tls';
import type { User } from '../../api/meta/user.ts';
import type { Reply } from './reply.ts';
import type { RequestInfo } from './request-info.ts';

/** Collects annotations for the audit log during a request. */
export interface AuditTrail {
  /** adds an annotation such as `authorization.k8s.io/decision`; if the key is already set, the first value stays */
  annotate(key: string, value: string): void;
  impersonates(user: User): void;
}

/** A connection whose client asks to upgrade from HTTP to another protocol. */
export interface UpgradeOffer {
  /** Takes over the connection. After this call, no HTTP response is possible. */
  take(): { readonly request: IncomingMessage; readonly socket: Duplex; readonly head: Buffer };
}

/** Runs one write of a series. Rejects with 409 if a snapshot restore is running or ran since the series began. */
export type GatePass = (write: () => Promise<unknown>) => Promise<void>;

export interface RequestContext {
  readonly info: RequestInfo;
  /** the method in upper case */
  readonly method: string;
  /** shared by requests with the same headers, so replace the object instead of changing it */
  headers: IncomingHttpHeaders;
  /** the original headers: name, value, name, value, …; absent for internal requests */
  readonly rawHeaders?: readonly string[];
  readonly query: URLSearchParams;
  /** the raw body; empty if there is none. A body larger than maxRequestBytes is refused with 413 */
  readonly body: Uint8Array;
  /** the client's certificate if TLS has verified it; issuerCertificate has its chain */
  readonly clientCertificate: DetailedPeerCertificate | undefined;
  /** true if the client has an invalid certificate: expired, from another CA, or usable only for server auth */
  readonly hasBadCertificate?: boolean;
  readonly remoteAddress: string;
  /** for logs and the Audit-Id header */
  readonly requestId: string;
  readonly signal: AbortSignal;
  readonly reply: Reply;
  /** set if the client requests an upgrade; handlers may ignore it and answer normally */
  readonly upgrade?: UpgradeOffer;
  /** the original path and query */
  readonly uri?: string;
  /** the result of authentication; set only if the server authenticated the request before reading its body */
  identified?: Promise<User | undefined>;
  /** set by the authentication stage */
  user: User | undefined;
  /** set if the request is recorded in the audit log */
  audit?: AuditTrail;
  /** set by the ChangeGate for a request that writes many objects */
  gatePass?: GatePass;
  /** the time of arrival by the monotonic clock */
  readonly startedMs: number;
}

/** Sends the plain-text 404 of Go's HTTP server. */
export const sendPageNotFound = ({ reply }: RequestContext): void =>
  reply.send(404, 'text/plain; charset=utf-8', '404 page not found\n');
