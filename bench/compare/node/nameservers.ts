/** Measures queries for names of Services with dnsperf, first at our nameserver and then at the real CoreDNS. */
import { execFile, type ChildProcess } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { encode } from 'dns-packet';
import { sleep, systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { findPeer } from '../../../testing/peers.ts';
import { clusterDns } from '../../../node/dns/cluster-dns.ts';
import { KnownNames } from '../../../node/dns/known-names.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';

const port = 5353;
const timeoutMs = 120_000;

export interface NameserverRun {
  /** our command */
  readonly kuorum: readonly string[];
  readonly kubeconfig: string;
  readonly folder: string;
  readonly seconds: number;
  /** the names of Services in the namespace `default` */
  readonly services: readonly string[];
  readonly spawn: (program: string, args: readonly string[], log: string) => ChildProcess;
  readonly stop: (process: ChildProcess) => Promise<void>;
}

/** kubeadm's configuration of CoreDNS, with another port and credentials. */
const corefile = (kubeconfig: string): string => `.:${port} {
  bind 127.0.0.1
  errors
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig ${kubeconfig}
    pods insecure
    fallthrough in-addr.arpa ip6.arpa
    ttl 30
  }
  cache 30
  loadbalance
}
`;

async function untilKnown(name: string): Promise<void> {
  const resolver = new Resolver({ timeout: 1000, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  const endMs = systemClock.monotonicMs() + timeoutMs;
  while ((await resolver.resolve4(name).catch(() => [])).length === 0) {
    if (systemClock.monotonicMs() > endMs) throw new Error(`no nameserver knows ${name}`);
    await sleep(100);
  }
}

/**
 * Measures the memory that names add to a process with other work, such as `boundary`: MB after a garbage collection.
 */
async function memoryOfNames(kubeconfig: string, names: readonly string[]): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const usedMb = (): number => {
    collect();
    const { heapUsed, external } = process.memoryUsage();
    return (heapUsed + external) / 1e6;
  };
  const client = createKubeClient(loadKubeconfig(kubeconfig));
  const before = usedMb();
  const source = new KnownNames(client, silentLog);
  await source.synced;
  const answer = clusterDns({
    domain: 'cluster.local',
    source,
    ready: () => source.ready(),
    outside: (query) => query,
  });
  for (const name of names) await answer(encode({ type: 'query', id: 1, questions: [{ type: 'A', name }] }));
  const used = usedMb() - before;
  await source.stop();
  await client.close();
  return used;
}

export async function measureNameservers(run: NameserverRun): Promise<Record<string, Record<string, number>>> {
  const { kuorum, kubeconfig, folder, seconds, services, spawn, stop } = run;
  const dnsperf = findPeer('dnsperf');
  if (dnsperf === undefined) {
    console.log('dnsperf is not installed: nameservers are not measured');
    return {};
  }
  const names = services.map((name) => `${name}.default.svc.cluster.local`);
  const queries = join(folder, 'queries');
  const config = join(folder, 'Corefile');
  writeFileSync(queries, names.map((name) => `${name} A\n`).join(''));
  writeFileSync(config, corefile(kubeconfig));
  const [program = '', ...args] = kuorum;
  const own = [...args, 'dns', `--kubeconfig=${kubeconfig}`, `--bind=127.0.0.1:${port}`, '--status-bind-address='];
  const real = findPeer('coredns');
  const servers: Readonly<Record<string, { readonly file: string; readonly words: readonly string[] }>> = {
    'kuorum dns': { file: program, words: own },
    ...(real && { CoreDNS: { file: real, words: ['-conf', config] } }),
  };
  const ask = async (): Promise<number> => {
    const load = ['-s', '127.0.0.1', '-p', String(port), '-d', queries, '-l', String(seconds), '-c', '8', '-q', '200'];
    const { stdout } = await promisify(execFile)(dnsperf, load);
    return Number(/Queries per second:\s+([\d.]+)/.exec(stdout)?.[1]);
  };
  const table: Record<string, Record<string, number>> = {};
  const addedMb = Math.round((await memoryOfNames(kubeconfig, names)) * 10) / 10;
  console.log(`the names of all Services take ${addedMb} MB in a process`);
  for (const [name, { file, words }] of Object.entries(servers)) {
    const server = spawn(file, words, join(folder, `${name}.log`));
    try {
      await untilKnown(names[0] ?? '');
      await ask(); // both are slower at first, so this turn does not count
      const pid = server.pid ?? 0;
      const before = cpuSeconds(pid);
      const rate = await ask();
      const cpuMicros = ((cpuSeconds(pid) - before) * 1e6) / (rate * seconds);
      table[name] = {
        'queries/s': Math.round(rate),
        'CPU µs a query': Math.round(cpuMicros),
        'memory, MB': Math.round(residentBytes(pid) / 1e6),
      };
      console.log(name, JSON.stringify(table[name]));
    } finally {
      await stop(server);
    }
  }
  table['names in another process'] = { 'memory, MB': addedMb };
  return table;
}
