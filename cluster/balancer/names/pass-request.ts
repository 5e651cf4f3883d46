import { request as startRequest } from 'node:http';
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { headerBytesMax } from '../../../base/http/http-limits.ts';

/** Headers that belong to one connection, not to the message. */
const ofConnection = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Returns the client's headers as pairs of name and value. */
function passedHeaders({ rawHeaders, headers }: IncomingMessage): [string, string][] {
  const named = (headers.connection ?? '').toLowerCase().split(',');
  const left = new Set([...ofConnection, ...named.map((name) => name.trim())]);
  const pairs = rawHeaders.flatMap((name, i): [string, string][] =>
    i % 2 === 0 ? [[name, rawHeaders[i + 1] ?? '']] : [],
  );
  return pairs.filter(([name]) => !left.has(name.toLowerCase()));
}

function grouped(pairs: readonly (readonly [string, string])[]): OutgoingHttpHeaders {
  const headers: Record<string, string[]> = {};
  for (const [name, value] of pairs) (headers[name.toLowerCase()] ??= []).push(value);
  return Object.fromEntries(
    Object.entries(headers).map(([name, values]) => [name, values.length === 1 ? values[0] : values]),
  );
}

/** Returns headers that tell backends about the client. */
export const forwardedHeaders = ({ headers, socket }: IncomingMessage): Record<string, string> => ({
  'x-forwarded-for': [headers['x-forwarded-for'] ?? [], socket.remoteAddress ?? []].flat().join(', '),
  'x-forwarded-host': headers.host ?? '',
  'x-forwarded-proto': 'http',
});

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;

/**
 * Passes a request on over `connection`, and its answer back.
 * If there is no answer, rejects without using the response. `host` is the name that the backend expects.
 */
export async function passRequest(
  incoming: IncomingMessage,
  response: ServerResponse,
  connection: Socket,
  host = incoming.headers.host ?? '',
): Promise<void> {
  const headers = { ...grouped(passedHeaders(incoming)), ...forwardedHeaders(incoming), host };
  delete (headers as OutgoingHttpHeaders)['expect']; // this server has already answered it
  const isChunked = incoming.headers['transfer-encoding'] !== undefined;
  const outgoing = startRequest({
    method: incoming.method,
    path: incoming.url,
    maxHeaderSize: headerBytesMax,
    headers: { ...headers, ...(isChunked && { 'transfer-encoding': 'chunked' }) },
    // an agent would open its own connection
    createConnection: () => connection,
  });
  const answered = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.on('error', reject);
  });
  response.once('close', () => outgoing.destroy());
  if (hasBody(incoming)) incoming.pipe(outgoing);
  else outgoing.end();
  const answer = await answered;
  response.writeHead(answer.statusCode ?? 502, answer.statusMessage, passedHeaders(answer).flat());
  // send the headers at once, because the first bytes may come late, as with server-sent events
  response.flushHeaders();
  await pipeline(answer, response);
}
