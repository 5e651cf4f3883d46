import { nextTurn } from '../../../base/time/slices.ts';
import type { GrpcServer, GrpcServerOptions } from '../../../wire/grpc/server.ts';
import { unixPathOf } from '../../../wire/grpc/unix-path.ts';
import { clientMethods } from '../services/client-methods.ts';
import { gateway } from '../gateway/gateway.ts';
import { notFound } from './http-answers.ts';
import { httpEndpoints, monitoringEndpoints } from './http-endpoints.ts';
import { withPolicy } from './http-policy.ts';
import { type EtcdMemberOptions, memberDefaults } from '../options/member-options.ts';
import type { MemberContext } from '../driver/member-context.ts';

/** the allowance for gRPC overhead on top of the request size limit, as in etcd */
const grpcOverheadBytes = 512 * 1024;

export interface PortPlatform {
  /** starts the server for the client URLs */
  readonly serve: (options: GrpcServerOptions) => Promise<GrpcServer>;
  /** starts a server for ports that serve no gRPC; default: `serve` */
  readonly serveHttp?: (options: GrpcServerOptions) => Promise<GrpcServer>;
}

export interface ClientPort {
  /** the URLs for clients, with port 0 replaced by the port that was bound */
  readonly urls: readonly string[];
  /** waits up to `graceMs` for running calls */
  close(graceMs: number): Promise<void>;
}

function withPort(url: string, port: number): string {
  if (unixPathOf(url) !== undefined) return url;
  const parsed = new URL(url);
  return `${parsed.protocol}//${parsed.hostname}:${port}`;
}

/** Serves gRPC, the JSON gateway, health and metrics; the non-gRPC endpoints may have separate ports. */
export async function openClientPort(
  platform: PortPlatform,
  options: EtcdMemberOptions,
  context: MemberContext,
): Promise<ClientPort> {
  const { listenClientUrls, clientTls, connections, log, listenClientHttpUrls = [], listenMetricsUrls = [] } = options;
  const { httpPolicy = memberDefaults.httpPolicy, enableGrpcGateway = true } = options;
  const methods = clientMethods(context);
  const maxRequestBytes = context.limits.maxRequestBytes + grpcOverheadBytes;
  const json = enableGrpcGateway ? gateway({ context, methods, maxRequestBytes }) : undefined;
  const http = withPolicy(httpPolicy, httpEndpoints(context, json));
  const onRefused = (remote: string, error: string): void =>
    log.warn({ remote, error }, 'rejected connection on client endpoint');
  const onOverload = (reason: string): void => log.warn({ reason }, 'refusing clients');
  const shared = { ...(clientTls && { tls: clientTls }), onRefused, onOverload };
  const servers: GrpcServer[] = [];
  const close = async (graceMs: number): Promise<void> => {
    if (graceMs > 0) await nextTurn(context.clock); // lets the gateway's streams send their last line
    await Promise.all(servers.map((server) => server.close(graceMs)));
  };
  try {
    servers.push(
      await platform.serve({
        ...shared,
        urls: listenClientUrls,
        methods,
        ...(connections && { limits: connections }),
        http: listenClientHttpUrls.length > 0 ? notFound : http,
        maxRequestBytes,
      }),
    );
    const [port] = servers;
    if (port?.traffic !== undefined) context.counts.traffic = () => port.traffic!();
    for (const httpOnly of [
      { urls: listenClientHttpUrls, http, maxRequestBytes, ...(connections && { limits: connections }) },
      { urls: listenMetricsUrls, http: monitoringEndpoints(context) },
    ]) {
      if (httpOnly.urls.length === 0) continue;
      servers.push(await (platform.serveHttp ?? platform.serve)({ ...shared, ...httpOnly, methods: [] }));
    }
  } catch (error) {
    await close(0);
    throw error;
  }
  const ports = servers[0]?.ports ?? [];
  return { urls: listenClientUrls.map((url, i) => withPort(url, ports[i] ?? 0)), close };
}
