import type { IncomingHttpHeaders } from 'node:http';
import { newMethodNotAllowed, newServiceUnavailable } from '../../api/meta/status.ts';
import { usageSelection } from '../../api/pods/usage-ranges.ts';
import { messageOf } from '../../base/message-of.ts';
import { splitUri } from '../../base/http/split-uri.ts';
import { requestPath } from '../egress/request-path.ts';
import { forwardResponse, requestHeaders, withEscapedBytes } from '../streams/forwarding.ts';
import { admitConnect } from '../endpoints/admit-connect.ts';
import type { ResourceRequest, VerbHandler } from '../endpoints/resource-request.ts';
import { kubeletsOf } from './pod-log.ts';
import { passUpgrade } from '../streams/pass-upgrade.ts';
import { rewritePage } from './html-links.ts';
import { nodeTarget, podTarget, serviceTarget, type ProxyTarget } from './proxy-target.ts';

const answerTimeoutMs = 30_000;
const methods: ReadonlySet<string> = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']);

interface ProxyPath {
  /** the path up to and including `/proxy` */
  readonly prefix: string;
  /** the path after `/proxy`; '' if the path ends with `/proxy` */
  readonly rest: string;
}

/**
 * Splits `/api/v1/namespaces/x/pods/web/proxy/a/b` into `…/proxy` and `/a/b`. Like kube-apiserver, it decodes the path
 * first, cleans it, and escapes it again. Clients send `/proxy/a%2Fb` and `/proxy//a/b` for `/a/b`.
 */
export function proxyPath(path: string, isNamespaced: boolean): ProxyPath {
  const parts = decodeURIComponent(path).split('/');
  const end = parts.indexOf('v1') + (isNamespaced ? 6 : 4);
  const prefix = requestPath(parts.slice(0, end).join('/'));
  if (parts.length <= end) return { prefix, rest: '' };
  const clean = requestPath(parts.slice(end).join('/'));
  return { prefix, rest: parts.at(-1) === '' && clean !== '/' ? `${clean}/` : clean };
}

/** Rewrites a redirect or link that points at the backend, so that it goes through the proxy. */
export function rewrittenLocation(location: string, target: string, host: string | undefined, prefix: string): string {
  const absolute = /^(?:[a-z][a-z\d+.-]*:)?\/\/([^/?#]*)(.*)$/i.exec(location);
  const [authority, path] = absolute === null ? ['', location] : [absolute[1] ?? '', absolute[2] ?? ''];
  const isElsewhere = authority !== '' && authority !== target && authority !== host;
  if (isElsewhere || !path.startsWith('/')) return location;
  return path.startsWith(prefix) ? path : `${prefix}${path}`;
}

/** Returns the body of a response. Links in HTML pages are rewritten to go through the proxy. */
function linkedBody(
  { headers, body }: { headers: IncomingHttpHeaders; body: AsyncIterable<Uint8Array> },
  method: string,
  rewrite: (url: string) => string,
): AsyncIterable<Uint8Array> {
  const encoding = headers['content-encoding'] ?? '';
  const isPage = /^text\/html\s*(;|$)/i.test(headers['content-type'] ?? '') && headers.location === undefined;
  if (!isPage || method === 'HEAD' || !['', 'gzip'].includes(encoding)) return body;
  delete headers['content-length'];
  return rewritePage(body, encoding === 'gzip', rewrite);
}

/**
 * Answers a request for a simulated node's usage history. This server computes that history itself. Returns false for
 * all other requests, which must be proxied to the node.
 */
async function answerHistory({ ctx, services }: ResourceRequest, rest: string, query: string): Promise<boolean> {
  const selection = usageSelection(new URLSearchParams(query));
  if (rest !== '/usageHistory' || ctx.method !== 'GET' || selection === undefined) return false;
  const report = await services.simulatedHistory?.report(ctx.info.name, selection);
  if (report !== undefined) ctx.reply.json(200, report);
  return report !== undefined;
}

const proxied =
  (targetOf: (request: ResourceRequest) => Promise<ProxyTarget>): VerbHandler =>
  async (request) => {
    const { ctx, entry, services } = request;
    if (!methods.has(ctx.method)) throw newMethodNotAllowed();
    const { path, query } = splitUri(ctx.uri ?? ctx.info.path);
    const search = query === undefined ? '' : `?${withEscapedBytes(query)}`;
    const { prefix, rest } = proxyPath(path, entry.info.namespaced);
    await admitConnect(request, `${entry.info.kind}ProxyOptions`, { path: decodeURIComponent(rest) });
    if (entry.info.resource === 'nodes' && (await answerHistory(request, rest, query ?? ''))) return;
    const target = await targetOf(request);
    const url = `${target.scheme}://${target.authority}${rest}${search}`;
    const kubelets = kubeletsOf(request);
    // do not pass the client's Host header to a kubelet, because its certificate is verified against that header
    const host: Record<string, string> = target.isKubelet || !ctx.headers.host ? {} : { host: ctx.headers.host };
    if (ctx.upgrade !== undefined) {
      const tls = target.isKubelet ? kubelets.tls() : { rejectUnauthorized: false };
      const backend = { url: new URL(url), tls, timeoutMs: answerTimeoutMs, signal: ctx.signal };
      await passUpgrade(ctx, services.egress, backend, host);
      return;
    }
    if (rest === '' && (ctx.method === 'GET' || ctx.method === 'HEAD')) {
      ctx.reply.header('location', `${path}/${search}`);
      ctx.reply.send(301, 'text/plain; charset=utf-8', '');
      return;
    }
    const answer = await kubelets
      .pass(target.isKubelet, url, {
        method: ctx.method,
        body: ctx.body.length > 0 ? ctx.body : null,
        headers: { ...requestHeaders(ctx), ...host, 'x-forwarded-uri': `${prefix}${rest}` },
        signal: ctx.signal,
      })
      .catch((error: unknown) => {
        throw newServiceUnavailable(`error trying to reach service: ${messageOf(error)}`);
      });
    const rewrite = (url: string): string => rewrittenLocation(url, target.authority, ctx.headers.host, prefix);
    const { location } = answer.headers;
    if (typeof location === 'string') answer.headers['location'] = rewrite(location);
    // drop CORS headers, because a pod must not grant other origins access to the API server
    for (const name of Object.keys(answer.headers)) {
      if (name.startsWith('access-control-')) delete answer.headers[name];
    }
    await forwardResponse(ctx, answer.statusCode, answer.headers, linkedBody(answer, ctx.method, rewrite));
  };

export const proxyPod = proxied(podTarget);
export const proxyService = proxied(serviceTarget);
export const proxyNode = proxied(nodeTarget);
