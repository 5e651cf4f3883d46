import type { HeaderFields } from '../../http2/hpack.ts';
import { answerOf } from '../http-answer.ts';
import type { HttpAnswer, HttpHandler, Method, ServerStream } from '../server.ts';
import { fieldOf, type RequestHead } from '../../http2/request-head.ts';

export type PlainHead = Pick<HttpAnswer, 'status' | 'headers'>;

const asIs = { decode: (bytes: Uint8Array) => bytes, encode: (message: unknown) => message as Uint8Array };

/**
 * Wraps a plain HTTP request as a bidirectional streaming method. The stream's requests are the chunks of the request
 * body. Its responses are a PlainHead, and then the chunks of the response body.
 */
export const plainMethod = (
  { http, encrypted }: { http: HttpHandler; encrypted: boolean },
  { method, path }: RequestHead,
  headers: HeaderFields,
): Method => ({
  kind: 'bidi-stream',
  path: '',
  request: asIs,
  response: asIs,
  handle: async (stream: ServerStream<Uint8Array, PlainHead | Uint8Array>): Promise<void> => {
    const { signal, peer, peerCommonName } = stream;
    const header = (name: string): string | undefined => fieldOf(headers, name);
    const request = { method, path, header, parts: stream.requests, signal, peer, encrypted, peerCommonName };
    const { status, headers: fields, body } = await answerOf(http, request);
    if (body instanceof Uint8Array) {
      stream.send({ status, headers: { ...fields, 'content-length': String(body.length) } });
      if (method !== 'HEAD') stream.send(body);
      return;
    }
    stream.send({ status, headers: fields });
    for await (const part of body) {
      if (signal.aborted) return;
      if (!stream.send(part)) await stream.drained();
    }
  },
});
