import { request as startRequest } from 'node:http';
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { headerBytesMax } from '../../../base/http/http-limits.ts';
import { hasBody } from '../../../base/http/upgrade-response.ts';

/** Hop-by-hop headers, which belong to one connection, not to the message. */
const hopByHopHeaders = new Set([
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

/**
 * Returns the headers to forward, as pairs of name and value. It drops hop-by-hop headers, including those that the
 * `Connection` header names.
 */
function passedHeaders({ rawHeaders, headers }: IncomingMessage): [string, string][] {
  const named = (headers.connection ?? '').toLowerCase().split(',');
  const dropped = new Set([...hopByHopHeaders, ...named.map((name) => name.trim())]);
  // Transfer-Encoding overrides Content-Length (RFC 9112, 6.3)
  if (headers['transfer-encoding'] !== undefined) dropped.add('content-length');
  const pairs = rawHeaders.flatMap((name, i): [string, string][] =>
    i % 2 === 0 ? [[name, rawHeaders[i + 1] ?? '']] : [],
  );
  // Content-Length goes last: after it, Node.js corrupts or refuses bytes above 127 in Content-Disposition
  const rank = ([name]: [string, string]): number => Number(name.toLowerCase() === 'content-length');
  return pairs.filter(([name]) => !dropped.has(name.toLowerCase())).sort((a, b) => rank(a) - rank(b));
}

function grouped(pairs: readonly (readonly [string, string])[]): OutgoingHttpHeaders {
  const headers = Object.create(null) as Record<string, string[]>; // a header may be named `constructor`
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

/**
 * Proxies a request over `connection`, and streams the response back.
 * If the backend does not respond, rejects without writing to `response`. `host` is the name that the backend expects.
 */
export async function passRequest(
  incoming: IncomingMessage,
  response: ServerResponse,
  connection: Socket,
  host = incoming.headers.host ?? '',
): Promise<void> {
  if (response.destroyed) throw new Error('the client has left');
  const headers = { ...grouped(passedHeaders(incoming)), ...forwardedHeaders(incoming), host };
  delete (headers as OutgoingHttpHeaders)['expect']; // this server has already sent 100 Continue
  const isChunked = incoming.headers['transfer-encoding'] !== undefined;
  const outgoing = startRequest({
    method: incoming.method,
    path: incoming.url,
    maxHeaderSize: headerBytesMax,
    // accept header lines without a carriage return, as browsers and nginx do. The connection carries only this request
    insecureHTTPParser: true,
    // after `connection: close`, a backend that refuses a large body closes so soon that its answer gets lost
    headers: { ...headers, connection: 'keep-alive', ...(isChunked && { 'transfer-encoding': 'chunked' }) },
    // use the given connection; an HTTP agent would open its own
    createConnection: () => connection,
  });
  const answered = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.on('error', reject);
  });
  connection.on('error', () => {}); // Node.js removes its own listener once the response is complete
  response.once('close', () => connection.destroy());
  if (hasBody(incoming)) incoming.pipe(outgoing);
  else outgoing.end();
  const answer = await answered;
  response.writeHead(answer.statusCode ?? 502, answer.statusMessage, passedHeaders(answer).flat());
  // send the headers at once, because the body may start much later, as with server-sent events. `flushHeaders` would
  // encode them as UTF-8, which corrupts bytes above 127
  response.write('', 'latin1');
  await pipeline(answer, response);
}
