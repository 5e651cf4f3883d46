import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { systemClock } from '../../base/clock.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { HttpReply } from './http-reply.ts';
import type { Outlet } from './outlet.ts';
import type { ParsedHead } from './parsed-head.ts';
import type { RequestEnd } from './request-end.ts';

const auditIdPattern = /^[\w.:-]{1,64}$/;

export type ShownCertificate = Required<Pick<RequestContext, 'clientCertificate' | 'hasBadCertificate'>>;

/** A request after its headers have arrived, over any protocol. */
export interface IncomingRequest {
  readonly method: string;
  /** the path and query */
  readonly uri: string;
  readonly headers: IncomingHttpHeaders;
  readonly parsed: ParsedHead;
  readonly rawHeaders: readonly string[];
  readonly socket: TLSSocket;
  readonly outlet: Outlet;
  /** the length of the body; undefined if the headers do not state the length */
  readonly bodyBytes: number | undefined;
  /** the user, if the credentials were checked before the body was read */
  identified?: RequestContext['identified'];
}

/** The context of a client's request. It is a class, because V8 is slow to create an object literal with a getter. */
export class HttpContext implements RequestContext {
  readonly info;
  readonly method;
  headers;
  readonly rawHeaders;
  readonly query;
  readonly uri;
  readonly body;
  readonly clientCertificate;
  readonly hasBadCertificate;
  readonly remoteAddress;
  readonly requestId;
  readonly reply;
  readonly startedMs = systemClock.monotonicMs();
  identified;
  upgrade: RequestContext['upgrade'];
  user: RequestContext['user'];
  readonly #end: RequestEnd;

  constructor(request: IncomingRequest, body: Uint8Array, shown: ShownCertificate, reply: HttpReply, end: RequestEnd) {
    this.info = request.parsed.info;
    this.method = request.method;
    this.headers = request.headers;
    this.rawHeaders = request.rawHeaders;
    this.query = request.parsed.query;
    this.uri = request.uri;
    this.body = body;
    this.clientCertificate = shown.clientCertificate;
    this.hasBadCertificate = shown.hasBadCertificate;
    this.remoteAddress = request.socket.remoteAddress ?? '';
    this.requestId = auditIdOf(request.headers) ?? randomUUID();
    this.reply = reply;
    this.identified = request.identified;
    this.#end = end;
  }

  get signal(): AbortSignal {
    return this.#end.signal;
  }
}

/** Returns the request id from the client's `Audit-ID` header, if it is valid. The audit log uses this id. */
function auditIdOf(headers: IncomingHttpHeaders): string | undefined {
  const asked = headers['audit-id'];
  return typeof asked === 'string' && auditIdPattern.test(asked) ? asked : undefined;
}
