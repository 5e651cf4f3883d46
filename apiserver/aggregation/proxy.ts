import { splitUri } from '../../base/http/split-uri.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Log } from '../../base/log.ts';
import type { Egress } from '../egress/egress.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { RequestContext } from '../request/request-context.ts';
import { forwardResponse, requestHeaders, withEscapedBytes } from '../streams/forwarding.ts';
import { passUpgrade } from '../streams/pass-upgrade.ts';
import { userHeaders, type RemoteConnections } from './remote-connections.ts';
import type { RemoteService } from './remote-services.ts';
import { NoEndpoint, randomEndpoint } from './service-endpoint.ts';

/** the timeout for the response to an upgrade request */
const answerTimeoutMs = 30_000;
/** The text is copied from kube-apiserver. */
const redirectRefused = 'the backend attempted to redirect this request, which is not permitted';

export interface ApiProxyOptions {
  readonly connections: RemoteConnections;
  readonly store: ObjectStore;
  readonly egress: Egress;
  /** true to pass redirects to the client, which may follow them to any address with its credentials */
  readonly forwardsRedirects: boolean;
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
    const { connections, store, egress, forwardsRedirects, log } = this.#options;
    if (!service.available || ctx.user === undefined) {
      unavailable(ctx, 'service unavailable');
      return;
    }
    try {
      const host = await randomEndpoint(store, egress, service);
      const uri = ctx.uri ?? ctx.info.path;
      const url = `https://${host}${withEscapedBytes(uri)}`;
      if (ctx.upgrade !== undefined) {
        const target = { url: new URL(url), tls: connections.tlsFor(service), timeoutMs: answerTimeoutMs };
        await passUpgrade(ctx, egress, { ...target, signal: ctx.signal }, userHeaders(ctx.user));
        return;
      }
      const forwarded = {
        'x-forwarded-host': host,
        'x-forwarded-proto': 'https',
        'x-forwarded-uri': splitUri(uri).path,
      };
      const { statusCode, headers, body } = await connections.ask(service, url, {
        method: ctx.method,
        body: ctx.body.length > 0 ? ctx.body : null,
        headers: { ...requestHeaders(ctx), ...forwarded, ...userHeaders(ctx.user) },
        signal: ctx.signal,
        timeoutMs: 0, // the request's own deadline aborts `signal`
      });
      if (!forwardsRedirects && statusCode >= 300 && statusCode < 400 && headers['location']) {
        void body.dump();
        ctx.reply.send(502, 'text/plain; charset=utf-8', redirectRefused);
      } else await forwardResponse(ctx, statusCode, headers, body);
    } catch (error) {
      if (ctx.signal.aborted) return;
      const why = messageOf(error);
      log.warn({ apiService: service.name, error: why }, 'cannot reach an extension API server');
      if (!ctx.reply.sent) unavailable(ctx, error instanceof NoEndpoint ? 'service unavailable' : why);
    }
  }
}
