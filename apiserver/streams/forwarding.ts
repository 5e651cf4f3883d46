/** A proxy passes on the body and the bytes of all end-to-end headers unchanged, in both directions. */
import { copyBody } from '../request/reply.ts';
import type { RequestContext } from '../request/request-context.ts';

type Headers = Record<string, string | string[]>;

/** Headers that we do not forward, because they are hop-by-hop, or because we set them ourselves. */
const ownHeaders: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'host',
  'content-length',
  'authorization',
  'expect',
]);

/** Returns the headers without `ownHeaders`, and without those that `Connection` declares as hop-by-hop. */
function endToEnd(headers: Partial<Headers>): [name: string, value: string | string[]][] {
  const ofConnection = String(headers['connection'] ?? '')
    .toLowerCase()
    .split(/[\s,]+/);
  return Object.entries(headers).flatMap(([name, value]) =>
    value === undefined || ownHeaders.has(name) || ofConnection.includes(name) ? [] : [[name, value]],
  );
}

/** Returns the headers to forward. It drops those that the client could use to impersonate another user. */
export function requestHeaders(ctx: RequestContext): Headers {
  const kept = endToEnd(ctx.headers).filter(([name]) => !/^(:|x-remote-|impersonate-)/.test(name));
  return { ...Object.fromEntries(kept), ...addedHeaders(ctx) };
}

/** Escapes the raw bytes of a request's URI. Each is one character, which `new URL` would encode as UTF-8 again. */
export const withEscapedBytes = (uri: string): string =>
  uri.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);

/** Headers that this server adds to a forwarded request. */
export function addedHeaders(ctx: RequestContext): Record<string, string> {
  const before = ctx.headers['x-forwarded-for'];
  const from = ctx.remoteAddress.replace(/^::ffff:/, '');
  const forwardedFor = before === undefined ? from : `${[before].flat().join(', ')}, ${from}`;
  return { 'x-forwarded-for': forwardedFor, 'audit-id': ctx.requestId };
}

/** Streams the other server's response. */
export async function forwardResponse(
  ctx: RequestContext,
  code: number,
  headers: Partial<Headers>,
  body: AsyncIterable<Uint8Array>,
): Promise<void> {
  for (const [name, value] of endToEnd(headers)) if (name !== 'audit-id') ctx.reply.header(name, value);
  const length = headers['content-length'];
  if (typeof length === 'string' && code !== 204) ctx.reply.header('content-length', length.trim());
  // Node.js refuses status codes outside this range
  const stream = ctx.reply.stream(code >= 200 && code <= 599 ? code : 502, String(headers['content-type'] ?? ''));
  try {
    await copyBody(body, stream);
  } catch (error) {
    ctx.reply.cut(); // otherwise the client would wait forever, and a watch would never reconnect
    throw error;
  }
  stream.end();
}
