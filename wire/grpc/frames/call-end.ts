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

/** Reads a call's result from its trailers. If `grpc-status` is missing (a plain HTTP server), the code is Unknown. */
export function callEnd(fields: HeaderFields): CallEnd {
  const status = Number(fieldOf(fields, 'grpc-status') ?? grpcCode.unknown);
  const code = isGrpcCode(status) ? status : grpcCode.unknown;
  const text = fieldOf(fields, 'grpc-message');
  if (text !== undefined) return { code, message: percentDecoded(text) };
  return { code, message: code === grpcCode.ok ? '' : `HTTP status ${fieldOf(fields, ':status') ?? 'missing'}` };
}
