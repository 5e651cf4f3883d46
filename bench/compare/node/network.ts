/**
 * Compares our proxy with the real kube-proxy, one after the other, with the same API server of ours and the same
 * Services. Then it compares our nameserver with CoreDNS.
 *
 *   npm run bench -- network [--services 5000] [--changes 20] [--turns 9] [--seconds 5] [--save]
 *
 * With `--machines` it measures [pods of two machines](between-machines.ts) instead.
 *
 * It needs root and runs in its own network namespace. If kube-proxy is not in PATH, it measures only our proxy.
 */
import { spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent, createServer, get } from 'node:http';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { fileURLToPath } from 'node:url';
import { sleep, systemClock } from '../../../base/clock.ts';
import { findPeer } from '../../../testing/peers.ts';
import { ApiConnection } from '../api/api-connection.ts';
import { ApiProcesses, token } from '../api/api-processes.ts';
import { connectionCosts, currentRules } from './connection-costs.ts';
import type { Way } from './connection-costs.ts';
import { measureNameservers } from './nameservers.ts';
import { cpuSeconds } from '../../load/process-usage.ts';
import { saveResult } from '../report/save-result.ts';

if (process.getuid?.() !== 0)
  throw new Error('this benchmark needs root, because it creates networks and firewall rules');
if (process.argv.includes('--machines')) await import('./between-machines.ts');
const marker = 'KUORUM_BENCH_NETWORK';
if (process.env[marker] === undefined) {
  const words = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [marker]: 'own' };
  const { status } = spawnSync('unshare', ['--net', '--', ...words], { stdio: 'inherit', env });
  process.exit(status ?? 1);
}

const { values: flags } = parseArgs({
  options: {
    services: { type: 'string', default: '5000' },
    changes: { type: 'string', default: '20' },
    turns: { type: 'string', default: '9' },
    seconds: { type: 'string', default: '5' },
    save: { type: 'boolean', default: false },
  },
});
const writers = 24;
const timeoutMs = 120_000;
const endpoints = ['10.9.9.1', '10.9.9.2'] as const;
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';

function ip(...lines: readonly string[]): void {
  const { status, stderr } = spawnSync('ip', ['-batch', '-'], { input: lines.join('\n') });
  if (status !== 0) throw new Error(String(stderr));
}
ip(
  'link set lo up',
  ...endpoints.map((address) => `address add ${address}/32 dev lo`),
  // Services need a route, although no packet uses it
  'link add away type veth peer name world',
  'address add 192.168.77.1/24 dev away',
  'link set away up',
  'link set world up',
  'route add default via 192.168.77.2',
);

const kuorum = fileURLToPath(new URL('../../../bin/kuorum.mjs', import.meta.url));
const real = findPeer('kube-proxy');
/** The proxies' names, and their programs with flags. */
const proxies: Readonly<Record<string, readonly string[]>> = {
  kuorum: [process.execPath, kuorum, 'proxy'],
  ...(real && { 'kube-proxy': [real, '--proxy-mode=nftables', '--conntrack-max-per-core=0'] }),
};

const group = await ApiProcesses.start('kuorum', { apiserver: '', etcd: '' });
const connection = new ApiConnection(group.url, token);

async function send(method: string, path: string, object: object): Promise<string> {
  const { status, body } = await connection.request(method, path, JSON.stringify(object));
  if (status > 299) throw new Error(`${path}: ${status} ${body.toString()}`);
  return body.toString();
}

const sliceOf = (name: string, address: string): object => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, labels: { 'kubernetes.io/service-name': name } },
  addressType: 'IPv4',
  ports: [{ name: '', port: 8080 }],
  endpoints: [{ addresses: [address] }],
});

/** Creates a Service and returns its cluster address. */
async function createService(name: string): Promise<string> {
  const service = await send('POST', '/api/v1/namespaces/default/services', {
    metadata: { name },
    spec: { ports: [{ port: 80, targetPort: 8080 }] },
  });
  await send('POST', slices, sliceOf(name, endpoints[0]));
  return (JSON.parse(service) as { spec: { clusterIP: string } }).spec.clusterIP;
}

async function createServices(count: number): Promise<void> {
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < count) await createService(`s${next++}`);
  };
  await Promise.all(Array.from({ length: writers }, run));
}

/** Returns the name of the endpoint that answers a new connection, or '' if none does. */
const ask = (host: string, port = 80): Promise<string> =>
  new Promise((resolve) => {
    const request = get({ host, port, timeout: 1_000, agent: new Agent() }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => resolve(text));
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => resolve(''));
  });

async function untilAnswers(host: string, wanted: string): Promise<number> {
  const beginMs = systemClock.monotonicMs();
  while ((await ask(host)) !== wanted) {
    if (systemClock.monotonicMs() - beginMs > timeoutMs) throw new Error(`${host}: no answer of ${wanted}`);
    await sleep(2);
  }
  return systemClock.monotonicMs() - beginMs;
}

/** Returns the median time from the change of an endpoint until new connections reach it, in milliseconds. */
async function changeMs(host: string): Promise<number> {
  const all: number[] = [];
  for (let i = 1; i <= Number(flags.changes); i++) {
    const address = endpoints[i % 2] as string;
    const beginMs = systemClock.monotonicMs();
    await send('PUT', `${slices}/probe`, sliceOf('probe', address));
    await untilAnswers(host, address);
    all.push(systemClock.monotonicMs() - beginMs);
    await sleep(200);
  }
  return all.sort((a, b) => a - b)[Math.floor(all.length / 2)] ?? 0;
}

function writeKubeconfig(): string {
  const file = join(group.store.folder, 'proxy.kubeconfig');
  const ca = join(group.store.folder, 'pki', 'ca.crt');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'c',
    clusters: [{ name: 'c', cluster: { server: group.url, 'certificate-authority': ca } }],
    users: [{ name: 'u', user: { token } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
  };
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  return file;
}

async function stop(proxy: ChildProcess): Promise<void> {
  if (proxy.exitCode === null) {
    const exit = once(proxy, 'exit');
    proxy.kill('SIGKILL');
    await exit;
  }
  spawnSync('nft', ['flush', 'ruleset']);
}

const servers = endpoints.map((address) => createServer((_request, response) => response.end(address)));
await Promise.all(servers.map((server, i) => once(server.listen(8080, endpoints[i]), 'listening')));
const table: Record<string, Record<string, number>> = {};
let nameservers: Record<string, Record<string, number>> = {};
try {
  const status = { addresses: [{ type: 'InternalIP', address: '192.168.77.1' }] };
  await send('POST', '/api/v1/nodes', { metadata: { name: 'n' }, status });
  await createServices(Number(flags.services));
  const host = await createService('probe');
  const kubeconfig = writeKubeconfig();
  const ways: Record<string, Way> = { 'without a Service': { host: endpoints[0], port: 8080, rules: '' } };
  for (const [name, [program = '', ...args]] of Object.entries(proxies)) {
    await send('PUT', `${slices}/probe`, sliceOf('probe', endpoints[0]));
    const log = join(group.store.folder, `${name}.log`);
    const own = [...args, `--kubeconfig=${kubeconfig}`, '--hostname-override=n', '--cluster-cidr=10.9.0.0/16'];
    const proxy = group.store.spawn(program, own, log);
    try {
      const firstMs = await untilAnswers(host, endpoints[0]);
      const before = cpuSeconds(proxy.pid ?? 0);
      const middleMs = await changeMs(host);
      const cpuMs = ((cpuSeconds(proxy.pid ?? 0) - before) * 1000) / Number(flags.changes);
      table[name] = {
        'all Services answer, s': Number((firstMs / 1000).toFixed(1)),
        'a change takes effect, ms': Math.round(middleMs),
        'CPU ms a change': Math.round(cpuMs),
      };
      ways[name] = { host, port: 80, rules: currentRules() };
      console.log(name, JSON.stringify(table[name]));
    } finally {
      await stop(proxy);
    }
  }
  for (const [name, cost] of Object.entries(await connectionCosts(ways, group.store.folder, Number(flags.turns)))) {
    table[name] = { ...table[name], 'CPU µs a connection': cost };
  }
  nameservers = await measureNameservers({
    kuorum: [process.execPath, kuorum],
    kubeconfig,
    folder: group.store.folder,
    seconds: Number(flags.seconds),
    services: Array.from({ length: Math.min(1000, Number(flags.services)) }, (_, i) => `s${i}`),
    spawn: (program, args, log) => group.store.spawn(program, args, log),
    stop,
  });
} finally {
  for (const server of servers) server.close();
  connection.close();
  await group.stop();
}
console.table(table);
console.table(nameservers);
if (flags.save) {
  saveResult('network', `npm run bench -- network ${process.argv.slice(2).join(' ')}`, {
    services: Number(flags.services),
    proxies: table,
    nameservers,
  });
}
process.exit(0);
