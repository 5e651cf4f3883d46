import { percentDecoded } from '../../../base/http/percent-decoded.ts';
import type { HeaderFields } from '../../http2/hpack.ts';
import { grpcCode, type GrpcCode } from '../server.ts';
import { fieldOf } from '../../http2/request-head.ts';

/** How a server ends a call. */
export interface CallEnd {
  readonly code: GrpcCode;
  readonly message: string;
}

const codes: ReadonlySet<number> = new Set(Object.values(grpcCode));
const isGrpcCode = (code: number): code is GrpcCode => codes.has(code);

/** From gRPC's document "HTTP to gRPC Status Code Mapping". Any other HTTP status means Unknown. */
const codeOfHttpStatus: ReadonlyMap<string, GrpcCode> = new Map([
  ['400', grpcCode.internal],
  ['401', grpcCode.unauthenticated],
  ['403', grpcCode.permissionDenied],
  ['404', grpcCode.unimplemented],
  ...['429', '502', '503', '504'].map((status) => [status, grpcCode.unavailable] as const),
]);

/** Reads a call's result from its last header block. Without `grpc-status`, the HTTP status decides. */
export function callEnd(fields: HeaderFields): CallEnd {
  const httpStatus = fieldOf(fields, ':status') ?? 'missing';
  const status = Number(fieldOf(fields, 'grpc-status') ?? codeOfHttpStatus.get(httpStatus) ?? grpcCode.unknown);
  const code = isGrpcCode(status) ? status : grpcCode.unknown;
  const text = fieldOf(fields, 'grpc-message');
  if (text !== undefined) return { code, message: percentDecoded(text) };
  return { code, message: code === grpcCode.ok ? '' : `HTTP status ${httpStatus}` };
}
