import { posix } from 'node:path';
import { metricsContentType } from '../../../base/metrics/metrics-text.ts';
import { splitUri } from '../../../base/http/split-uri.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../../../wire/grpc/server.ts';
import { notFound, plain } from './http-answers.ts';
import { health, probe, wrongMethod } from './http-health.ts';
import { metricsOf } from './metrics.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { etcdVersion, storageVersion } from '../options/version.ts';

interface EndpointCall {
  readonly context: MemberContext;
  /** the segments of the path after the first one */
  readonly rest: readonly string[];
  readonly query: URLSearchParams;
}
type Endpoint = (call: EndpointCall) => HttpAnswer | Promise<HttpAnswer>;

const aboutHealth: Readonly<Record<string, Endpoint>> = {
  health: ({ context, rest, query }) => (rest.length > 0 ? notFound() : health(context, query)),
  livez: ({ context, rest, query }) => probe(context, 'livez', rest, query),
  readyz: ({ context, rest, query }) => probe(context, 'readyz', rest, query),
};

const metrics: Endpoint = ({ context, rest }) =>
  rest.length > 0 ? notFound() : plain(200, metricsOf(context), { 'content-type': metricsContentType });

const versions = JSON.stringify({ etcdserver: etcdVersion, etcdcluster: storageVersion, storage: storageVersion });
const version: Endpoint = ({ rest }) =>
  rest.length > 0 ? notFound() : plain(200, versions, { 'content-type': 'application/json' });

const pathOf = ({ path }: HttpRequest): { name: string; rest: string[]; query: URLSearchParams } => {
  const { path: pathname, query } = splitUri(path);
  const [name = '', ...rest] = pathname.slice(1).split('/');
  return { name, rest, query: new URLSearchParams(query) };
};

/** Redirects a path with `//`, `.` or `..` to its clean form, like Go's servers. 307 keeps the method and the body. */
function redirect(request: HttpRequest): HttpAnswer | undefined {
  const { path, query } = splitUri(request.path);
  const clean = posix.normalize(`/${path}`);
  if (clean === path) return undefined;
  // escape backslashes: a browser reads `/\example.com` as `//example.com`, and would go to that host
  return plain(307, '', { location: `${clean.replaceAll('\\', '%5C')}${query ? `?${query}` : ''}` });
}

/** Serves only the health and metrics endpoints, as on `--listen-metrics-urls`. */
export const monitoringEndpoints =
  (context: MemberContext): HttpHandler =>
  (request) => {
    const moved = redirect(request);
    if (moved !== undefined) return moved;
    const { name, ...call } = pathOf(request);
    if (name === 'metrics') return metrics({ context, ...call });
    const endpoint = Object.hasOwn(aboutHealth, name) ? aboutHealth[name] : undefined;
    return endpoint === undefined ? notFound() : (wrongMethod(request) ?? endpoint({ context, ...call }));
  };

/** Answers plain HTTP on the client port. `gateway` handles paths below /v3/. */
export function httpEndpoints(context: MemberContext, gateway?: HttpHandler): HttpHandler {
  const monitoring = monitoringEndpoints(context);
  return (request) => {
    const moved = redirect(request);
    if (moved !== undefined) return moved;
    const { name, rest, query } = pathOf(request);
    // /v3beta/ is an older name for /v3/
    if (gateway !== undefined && rest.length > 0 && (name === 'v3' || name === 'v3beta')) {
      return gateway(name === 'v3' ? request : { ...request, path: `/v3/${rest.join('/')}` });
    }
    if (name === 'version') return wrongMethod(request) ?? version({ context, rest, query });
    return monitoring(request);
  };
}
