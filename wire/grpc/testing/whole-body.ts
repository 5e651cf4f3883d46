import { GrpcError, grpcCode, type HttpRequest } from '../server.ts';

/**
 * Returns a request's whole body.
 * Throws a GrpcError: resourceExhausted if it is too large, cancelled if the client disconnects.
 */
export async function wholeBody(
  { parts, signal }: Pick<HttpRequest, 'parts' | 'signal'>,
  bytesMax: number,
): Promise<Buffer> {
  const found: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of parts) {
    bytes += part.length;
    if (bytes > bytesMax) {
      throw new GrpcError(grpcCode.resourceExhausted, `the body is larger than ${bytesMax} bytes`);
    }
    found.push(part);
  }
  if (signal.aborted) throw new GrpcError(grpcCode.cancelled, 'context canceled');
  return Buffer.concat(found);
}
