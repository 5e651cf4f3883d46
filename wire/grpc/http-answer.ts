import { messageOf } from '../../base/message-of.ts';
import { plainText } from './plain-text.ts';
import { GrpcError, grpcCode, type HttpAnswer, type HttpHandler, type HttpRequest } from './server.ts';

/** The response to plain HTTP on a port that supports only gRPC. */
export const grpcOnly: HttpHandler = () =>
  plainText(415, 'this port speaks gRPC: content-type must be application/grpc');

/** Returns the handler's answer, or an error response if the handler throws. */
export async function answerOf(http: HttpHandler, request: HttpRequest): Promise<HttpAnswer> {
  try {
    return await http(request);
  } catch (error) {
    const tooLarge = error instanceof GrpcError && error.code === grpcCode.resourceExhausted;
    return plainText(tooLarge ? 413 : 500, messageOf(error));
  }
}
