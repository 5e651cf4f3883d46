import { grpcCode, asGrpcError } from '../../wire/grpc/server.ts';
import type { SimCallError } from './types.ts';

export class CallError extends Error implements SimCallError {
  override name = 'SimCallError';
  readonly code: number;
  readonly sent: boolean;
  constructor(code: number, message: string, sent: boolean) {
    super(message);
    this.code = code;
    this.sent = sent;
  }
}

export const refused = (): CallError => new CallError(grpcCode.unavailable, 'connection refused', false);
export const connectionLost = (): CallError => new CallError(grpcCode.unavailable, 'connection lost', true);
export const timedOut = (): CallError => new CallError(grpcCode.deadlineExceeded, 'deadline exceeded', true);

/** Converts a handler's error to the client's error. */
export function callErrorOf(error: unknown): CallError {
  const { code, message } = asGrpcError(error);
  return new CallError(code, message, true);
}
