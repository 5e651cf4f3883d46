import { JsonSyntaxError, JsonTooLongError } from '../../../base/text/json-splitter.ts';
import { messageOf } from '../../../base/message-of.ts';
import { GrpcError, grpcCode, type GrpcCode, type HttpAnswer } from '../../../wire/grpc/server.ts';
import { FromJsonError } from '../../../wire/proto/from-json.ts';

export interface GatewayStatus {
  readonly code: GrpcCode;
  readonly message: string;
}

/** https://github.com/googleapis/googleapis/blob/master/google/rpc/code.proto */
const httpStatus: Readonly<Record<GrpcCode, number>> = {
  [grpcCode.ok]: 200,
  [grpcCode.cancelled]: 499,
  [grpcCode.unknown]: 500,
  [grpcCode.invalidArgument]: 400,
  [grpcCode.deadlineExceeded]: 504,
  [grpcCode.notFound]: 404,
  [grpcCode.alreadyExists]: 409,
  [grpcCode.permissionDenied]: 403,
  [grpcCode.resourceExhausted]: 429,
  [grpcCode.failedPrecondition]: 400,
  [grpcCode.aborted]: 409,
  [grpcCode.outOfRange]: 400,
  [grpcCode.unimplemented]: 501,
  [grpcCode.internal]: 500,
  [grpcCode.unavailable]: 503,
  [grpcCode.dataLoss]: 500,
  [grpcCode.unauthenticated]: 401,
};

export function gatewayStatus(error: unknown): GatewayStatus {
  if (error instanceof GrpcError) return { code: error.code, message: error.message };
  const message = messageOf(error);
  if (error instanceof JsonTooLongError) return { code: grpcCode.resourceExhausted, message };
  const bad = error instanceof JsonSyntaxError || error instanceof FromJsonError;
  return { code: bad ? grpcCode.invalidArgument : grpcCode.unknown, message };
}

const headerSafe = /[^\x20-\x7e]/g;

/** An error before a stream's first message. Clients get it as `{"error":…}`, like errors later in the stream. */
export class StreamFailure extends Error {
  override name = 'StreamFailure';
  constructor(cause: unknown) {
    super('', { cause });
  }
}

export async function* single<T>(item: T): AsyncIterable<T> {
  yield item;
}

/** Returns the HTTP response for a request that failed before any part of its response was sent. */
export function errorAnswer(error: unknown): HttpAnswer {
  const isOfStream = error instanceof StreamFailure;
  const { code, message } = gatewayStatus(isOfStream ? error.cause : error);
  const status = { code, message };
  const headers: Record<string, string> = { 'content-type': 'application/json' };
  if (code === grpcCode.unauthenticated) headers['www-authenticate'] = message.replace(headerSafe, '?');
  return {
    status: httpStatus[code],
    headers,
    // the response of a stream is always chunked, because clients such as Patroni read it by chunks
    body: isOfStream ? single(Buffer.from(JSON.stringify({ error: status }))) : Buffer.from(JSON.stringify(status)),
  };
}
