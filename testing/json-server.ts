import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import type { KeyPair } from './certificates.ts';

/** Starts a server that answers each request with the JSON of `answer`'s result, and returns its URL. */
export async function startJsonServer(
  t: Test,
  answer: (path: string, body: string) => unknown,
  tls?: KeyPair,
): Promise<string> {
  const listener: RequestListener = (request, response) =>
    void text(request).then((body) => response.end(JSON.stringify(answer(request.url ?? '', body))));
  const server = tls ? createServer(tls, listener) : createHttpServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  return `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
