import { messageOf } from '../../base/message-of.ts';
import type { Log } from '../../base/log.ts';
import type { Egress } from '../egress/egress.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { RequestContext } from '../request/request-context.ts';
import { copyBody } from '../request/reply.ts';
import { headerText } from '../request/warning-headers.ts';
import { passUpgrade } from '../streams/pass-upgrade.ts';
import { requestTimeoutMsDefault } from '../request/request-deadline.ts';
import { userHeaders, type RemoteConnections } from './remote-connections.ts';
import type { RemoteService } from './remote-services.ts';
import { endpointOf, NoEndpoint } from './service-endpoint.ts';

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
/** the timeout for the response to an upgrade request */
const answerTimeoutMs = 30_000;

/** Returns the headers to forward. It drops those that the client could use to impersonate another user. */
export function requestHeaders(ctx: RequestContext): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = {};
  const ofConnection = (ctx.headers.connection ?? '').toLowerCase().split(/[\s,]+/);
  for (const [name, value] of Object.entries(ctx.headers)) {
    const isOurs =
      ownHeaders.has(name) || ofConnection.includes(name) || name.startsWith(':') || name.startsWith('x-remote-');
    if (value !== undefined && !isOurs && !name.startsWith('impersonate-')) headers[name] = value;
  }
  return { ...headers, ...addedHeaders(ctx) };
}

/** Headers that this server adds to a forwarded request. */
function addedHeaders(ctx: RequestContext): Record<string, string> {
  const before = ctx.headers['x-forwarded-for'];
  const from = ctx.remoteAddress.replace(/^::ffff:/, '');
  const forwardedFor = before === undefined ? from : `${[before].flat().join(', ')}, ${from}`;
  return { 'x-forwarded-for': forwardedFor, 'audit-id': ctx.requestId };
}

export interface ApiProxyOptions {
  readonly connections: RemoteConnections;
  readonly store: ObjectStore;
  readonly egress: Egress;
  readonly log: Log;
}

function unavailable(ctx: RequestContext, why: string): void {
  ctx.reply.header('x-content-type-options', 'nosniff');
  ctx.reply.send(503, 'text/plain; charset=utf-8', `${why}\n`);
}

/** Forwards requests to another API server on behalf of the user, and relays that server's responses. */
export class ApiProxy {
  readonly #options: ApiProxyOptions;

  constructor(options: ApiProxyOptions) {
    this.#options = options;
  }

  async handle(ctx: RequestContext, service: RemoteService): Promise<void> {
    const { connections, store, egress, log } = this.#options;
    if (!service.available || ctx.user === undefined) {
      unavailable(ctx, 'service unavailable');
      return;
    }
    try {
      const host = await endpointOf(store, egress, service);
      const url = `https://${host}${ctx.uri ?? ctx.info.path}`;
      if (ctx.upgrade !== undefined) {
        const target = { url: new URL(url), tls: connections.tlsFor(service), timeoutMs: answerTimeoutMs };
        await passUpgrade(
          ctx,
          egress,
          { ...target, signal: ctx.signal },
          { ...addedHeaders(ctx), ...userHeaders(ctx.user) },
        );
        return;
      }
      const answer = await connections.ask(service, url, {
        method: ctx.method,
        body: ctx.body.length > 0 ? ctx.body : null,
        headers: { ...requestHeaders(ctx), ...userHeaders(ctx.user) },
        signal: ctx.signal,
        timeoutMs: requestTimeoutMsDefault,
      });
      await forwardResponse(ctx, answer.statusCode, answer.headers, answer.body);
    } catch (error) {
      if (ctx.signal.aborted) return;
      const why = messageOf(error);
      log.warn({ apiService: service.name, error: why }, 'cannot reach an extension API server');
      if (!ctx.reply.sent) unavailable(ctx, error instanceof NoEndpoint ? 'service unavailable' : why);
    }
  }
}

type Body = AsyncIterable<Uint8Array>;

/** Streams the other server's response. */
export async function forwardResponse(
  ctx: RequestContext,
  code: number,
  headers: Record<string, string | string[] | undefined>,
  body: Body,
): Promise<void> {
  let contentType = 'application/octet-stream';
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || ownHeaders.has(name) || name === 'audit-id') continue;
    if (name === 'content-type') contentType = [value].flat().join(', ');
    // Set-Cookie headers cannot be joined with commas, because their values may contain commas
    else ctx.reply.header(name, name === 'set-cookie' ? value : [value].flat().join(', '));
  }
  // Node.js refuses status codes outside this range
  const stream = ctx.reply.stream(code >= 200 && code <= 599 ? code : 502, headerText(contentType));
  try {
    await copyBody(body, stream);
  } catch (error) {
    ctx.reply.cut(); // otherwise the client would wait forever, and a watch would never reconnect
    throw error;
  }
  stream.end();
}
