import { withoutBrackets } from '../../../base/net/host-port.ts';
import { plainText } from '../../../wire/grpc/plain-text.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../../../wire/grpc/server.ts';
import type { HttpPolicy } from '../options/member-options.ts';

const misdirected = 421;
const anybody = (list: readonly string[]): boolean => list.length === 0 || list.includes('*');

/** the host without its port */
function hostOf(request: HttpRequest): string {
  const host = request.header('host') ?? request.header(':authority') ?? '';
  return withoutBrackets(host.replace(/:\d+$/, ''));
}

const originHeaders = (origin: string): Record<string, string> => ({
  'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
  'access-control-allow-origin': origin,
  'access-control-allow-headers': 'accept, content-type, authorization',
});

const refusal = (host: string): HttpAnswer =>
  plainText(
    misdirected,
    `the host name ${JSON.stringify(host)} is not allowed (CVE-2018-5702, "DNS rebinding"): ` +
      'use https, or add it to --host-whitelist',
  );

/**
 * Protects `handler` like etcd: it refuses unencrypted requests whose Host is not in --host-whitelist, to prevent DNS
 * rebinding. It sends CORS headers only to the origins in --cors. An empty list, or one with `*`, allows every host or
 * origin.
 */
export function withPolicy({ hosts, origins }: HttpPolicy, handler: HttpHandler): HttpHandler {
  const named = anybody(hosts) ? undefined : new Set(hosts);
  const known = anybody(origins) ? undefined : new Set(origins);
  return async (request) => {
    if (named !== undefined && !request.encrypted && !named.has(hostOf(request))) return refusal(hostOf(request));
    const origin = request.header('origin');
    const allowed = known === undefined ? '*' : origin !== undefined && known.has(origin) ? origin : undefined;
    const headers = allowed === undefined ? {} : originHeaders(allowed);
    if (request.method === 'OPTIONS') return { status: 200, headers, body: new Uint8Array(0) };
    const answer = await handler(request);
    return { ...answer, headers: { ...answer.headers, ...headers } };
  };
}
