import { createServer } from 'node:http';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { metricsContentType } from '../../base/metrics/metrics-text.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { inClusterConfig } from '../../client/in-cluster-config.ts';
import type { KubeClient } from '../../client/types.ts';
import { dnsPort, startDnsServer } from '../../node/dns/dns-server.ts';
import { parseTarget, targetText, type Target } from '../../base/net/connect-target.ts';
import { isLoopback } from '../../base/net/ip-address.ts';
import { clusterDns } from '../../node/dns/cluster-dns.ts';
import { DnsMetrics } from '../../node/dns/dns-metrics.ts';
import { KnownNames } from '../../node/dns/known-names.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { askNameservers, nameserversIn } from '../../node/dns/ask-nameservers.ts';
import { componentLog } from '../log-format.ts';
import { clientOf } from './client-of.ts';
import { exitOnUncaughtError, runUntilSignal, type Part } from '../../cluster/process.ts';

function addressFrom(flag: string, text: string, port?: number): Target {
  const address = isIP(text) > 0 && port !== undefined ? { host: text, port } : parseTarget(text);
  if (address !== undefined && isIP(address.host) > 0) return address;
  const wanted = port === undefined ? 'IP addresses with ports' : 'IP addresses, with or without a port';
  throw new UserError(`--${flag} must list ${wanted}, not "${text}"`);
}

function clientFrom(kubeconfig: string | undefined): KubeClient {
  if (kubeconfig !== undefined) return clientOf(kubeconfig, 'kuorum-dns');
  const config = inClusterConfig(process.env);
  if (config === undefined) throw new UserError('--kubeconfig is required outside of pods');
  return createKubeClient({ ...config, userAgent: 'kuorum-dns' });
}

/** True if a socket that is bound to `host` receives the packets for `address`. */
function listensAt(host: string, address: string): boolean {
  if (host === address) return true;
  if (host !== (isIP(address) === 6 ? '::' : '0.0.0.0')) return false;
  return (
    isLoopback(address) || Object.values(networkInterfaces()).some((all) => all?.some((own) => own.address === address))
  );
}

/** Returns the upstream nameservers. It excludes this process, which must not forward queries to itself. */
export function upstreamOf(values: FlagValues, own: readonly Target[]): () => readonly string[] {
  const given = values.list('upstream');
  const wrong = given.find((server) => isIP(server) === 0);
  if (wrong !== undefined) throw new UserError(`--upstream must list IP addresses, not "${wrong}"`);
  const isOwn = (server: string): boolean => own.some(({ host, port }) => port === dnsPort && listensAt(host, server));
  const servers = given.length > 0 ? () => given : nameserversIn('/etc/resolv.conf');
  // listing the network interfaces is too slow to repeat for each query
  let last: { all: readonly string[]; others: readonly string[] } | undefined;
  return () => {
    const all = servers();
    if (last?.all !== all) last = { all, others: all.filter((server) => !isOwn(server)) };
    return last.others;
  };
}

interface Status {
  readonly isReady: () => boolean;
  readonly metrics: DnsMetrics;
}

async function serveStatus(address: Target, { isReady, metrics }: Status): Promise<Part> {
  const server = createServer((request, response) => {
    const answer = (code: number, text: string): void => void response.writeHead(code).end(text);
    const path = request.url?.split('?')[0];
    if (path === '/health') answer(200, 'OK');
    else if (path === '/ready')
      answer(isReady() ? 200 : 503, isReady() ? 'OK' : 'the DNS records are not loaded from the API yet');
    else if (path === '/metrics') {
      response.setHeader('content-type', metricsContentType);
      answer(200, metrics.text());
    } else answer(404, '404 page not found');
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(new UserError(`cannot listen on ${targetText(address)}: ${error.message}`)));
    server.listen(address, resolve);
  });
  const stop = async (): Promise<void> => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  return { name: 'status', stop };
}

/** `kuorum dns` */
export async function runDns(values: FlagValues): Promise<void> {
  const log = componentLog('dns', values);
  const addresses = values.list('bind').map((text) => addressFrom('bind', text, dnsPort));
  const statusAddresses = values.list('status-bind-address').map((text) => addressFrom('status-bind-address', text));
  const upstream = upstreamOf(values, addresses);
  if (upstream().length === 0)
    log.warn({}, 'the only upstream nameserver is this process, so outside names do not resolve; set --upstream');
  const domain = values.text('cluster-domain').toLowerCase().replace(/\.$/, '');
  const client = clientFrom(values.optional('kubeconfig'));
  exitOnUncaughtError(log);
  const source = new KnownNames(client, log);
  const metrics = new DnsMetrics();
  const outside = (query: Buffer): Promise<Buffer> => askNameservers(query, upstream());
  const answer = clusterDns({ domain, source, ready: () => source.ready(), outside });
  const server = await startDnsServer(addresses, metrics.counted(answer)).catch(throwUserError);
  const status = { isReady: () => source.isSynced, metrics };
  const parts: Part[] = [
    { name: 'client', stop: () => client.close() },
    { name: 'names', stop: () => source.stop(), ready: source.synced },
    { name: 'nameserver', stop: () => server.stop() },
  ];
  for (const address of statusAddresses) parts.push(await serveStatus(address, status));
  log.info({ at: addresses.map(targetText), domain }, 'answering queries');
  await runUntilSignal(parts, log);
}
