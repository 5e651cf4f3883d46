/**
 * Measures how many pods per second get a node, first from our scheduler and then from the real kube-scheduler, with
 * the same API server of ours.
 *
 *   npm run bench -- scheduler [--nodes 1000] [--pods 900] [--kinds plain,spread,anti] [--save]
 *
 * The real one sends only 50 requests per second by default, so it also runs without that limit. kube-scheduler must be
 * in PATH.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { fileURLToPath } from 'node:url';
import { findPeer } from '../../../testing/peers.ts';
import { ApiConnection } from '../api/api-connection.ts';
import { ApiProcesses, token } from '../api/api-processes.ts';
import { PodsToSchedule, podKinds } from './pods-to-schedule.ts';
import { cpuSeconds } from '../../load/process-usage.ts';
import { saveResult } from '../report/save-result.ts';

const { values: flags } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000' },
    pods: { type: 'string', default: '900' },
    kinds: { type: 'string', default: 'plain,spread,anti' },
    save: { type: 'boolean', default: false },
  },
});
const kuorum = fileURLToPath(new URL('../../../bin/kuorum.mjs', import.meta.url));
const real = findPeer('kube-scheduler');
/** The schedulers' names, and their programs with flags. */
const schedulers: Readonly<Record<string, readonly string[]>> = {
  kuorum: [process.execPath, kuorum, 'scheduler'],
  ...(real && {
    'kube-scheduler': [real, '--secure-port=0'],
    'kube-scheduler, no limit': [real, '--secure-port=0', '--kube-api-qps=10000', '--kube-api-burst=10000'],
  }),
};

const group = await ApiProcesses.start('kuorum', { apiserver: '', etcd: '' });
const connection = new ApiConnection(group.url, token);
const load = new PodsToSchedule(connection);

function writeKubeconfig(): string {
  const file = join(group.store.folder, 'scheduler.kubeconfig');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'c',
    clusters: [
      { name: 'c', cluster: { server: group.url, 'certificate-authority': join(group.store.folder, 'pki', 'ca.crt') } },
    ],
    users: [{ name: 'u', user: { token } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
  };
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  return file;
}

async function stop(scheduler: ChildProcess): Promise<void> {
  if (scheduler.exitCode !== null) return;
  const exit = once(scheduler, 'exit');
  scheduler.kill('SIGKILL');
  await exit;
}

const table: Record<string, Record<string, number>> = {};
try {
  await load.createNodes(Number(flags.nodes));
  const kubeconfig = writeKubeconfig();
  for (const [name, [program = '', ...args]] of Object.entries(schedulers)) {
    const log = join(group.store.folder, `${name.replaceAll(/\W+/g, '-')}.log`);
    const own = [...args, `--kubeconfig=${kubeconfig}`, '--leader-elect=false'];
    const scheduler = group.store.spawn(program, own, log);
    try {
      for (const kind of flags.kinds.split(',')) {
        const before = cpuSeconds(scheduler.pid ?? 0);
        const namespace = `${kind}-${Object.keys(table).length}`;
        const rate = await load.rateOf(namespace, Number(flags.pods), podKinds[kind] ?? {});
        const cpuMs = ((cpuSeconds(scheduler.pid ?? 0) - before) * 1000) / Number(flags.pods);
        table[name] = {
          ...table[name],
          [`${kind}, pods/s`]: Math.round(rate),
          [`${kind}, CPU ms a pod`]: Number(cpuMs.toFixed(1)),
        };
        console.log(`${name}: ${kind} ${Math.round(rate)} pods/s`);
      }
    } finally {
      await stop(scheduler);
    }
  }
} finally {
  connection.close();
  await group.stop();
}
console.table(table);
if (flags.save) {
  saveResult('scheduler', `npm run bench -- scheduler ${process.argv.slice(2).join(' ')}`, { schedulers: table });
}
