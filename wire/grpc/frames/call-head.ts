import { requestBlock, type HeaderFields } from '../../http2/hpack.ts';
import { fieldOf, requestHead, type RequestHead } from '../../http2/request-head.ts';

/** The parsed request headers of a call. */
export interface CallHead extends RequestHead {
  /** false for plain HTTP */
  readonly isGrpc: boolean;
  readonly encoding: string | undefined;
  /** undefined if the call has no deadline */
  readonly timeoutMs: number | undefined;
}

/** The units of `grpc-timeout`, which is a number of up to eight digits and a unit (gRPC over HTTP/2). */
const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

export function timeoutMsOf(text: string | undefined): number | undefined {
  const match = text === undefined ? null : /^(\d{1,8})([HMSmun])$/.exec(text);
  return match === null ? undefined : Number(match[1]) * unitMs[match[2]!]!;
}

/** gRPC's content type: `application/grpc`, possibly with `+proto` or parameters */
const grpcContentType = /^application\/grpc(?:$|[+;])/;

export function callHead(streamId: number, fields: HeaderFields): CallHead {
  const { method, path, contentLength } = requestHead(streamId, fields);
  const isGrpc = method === 'POST' && grpcContentType.test(fieldOf(fields, 'content-type') ?? '');
  const timeoutMs = timeoutMsOf(fieldOf(fields, 'grpc-timeout'));
  return { method, path, contentLength, isGrpc, encoding: fieldOf(fields, 'grpc-encoding'), timeoutMs };
}

/** Returns the header block for a call of `path` at the server `url`. */
export function callBlock(url: string, path: string, more: Readonly<Record<string, string>>): Buffer {
  const { protocol, host } = new URL(url);
  const fields = {
    ':method': 'POST',
    ':scheme': protocol === 'https:' ? 'https' : 'http',
    ':path': path,
    // a Unix socket's URL has no host, and some servers would refuse the socket's path as the authority
    ':authority': host || 'localhost',
    te: 'trailers',
    'content-type': 'application/grpc',
    ...more,
  };
  return requestBlock(Object.entries(fields));
}
