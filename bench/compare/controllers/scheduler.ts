/**
 * Measures how many pods per second our scheduler and the real kube-scheduler bind. They run one after the other, on
 * the same Kuorum API server. Each measurement starts with empty nodes and a running scheduler.
 *
 *   npm run bench -- scheduler [--nodes 1000] [--pods 900] [--kinds plain,spread,anti]
 *
 * The real one sends only 50 requests per second by default, so it is also measured without that limit. It is skipped
 * if kube-scheduler is not installed.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { LoggedProcess } from '../../../testing/logged-process.ts';
import { findPeer } from '../../../testing/peers.ts';
import { ControlPlane } from '../api/control-plane.ts';
import { PodsToSchedule, podKinds } from './pods-to-schedule.ts';
import { cpuSeconds } from '../../load/process-usage.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    nodes: { type: 'string', default: '1000' },
    pods: { type: 'string', default: '900' },
    kinds: { type: 'string', default: 'plain,spread,anti' },
  },
});
const kinds = flags.kinds.split(',');
if (!kinds.every((kind) => kind in podKinds)) throw new Error(`--kinds ${Object.keys(podKinds).join()}`);
const real = findPeer('kube-scheduler');
/** The schedulers' names, and their programs with flags. */
const schedulers: Readonly<Record<string, readonly string[]>> = {
  kuorum: ['kuorum', 'scheduler'],
  ...(real && {
    'kube-scheduler': [real, '--secure-port=0'],
    'kube-scheduler, no limit': [real, '--secure-port=0', '--kube-api-qps=10000', '--kube-api-burst=10000'],
  }),
};

const table: Record<string, Record<string, number>> = {};
await ControlPlane.with('kuorum', 3, async ({ kubeconfig }) => {
  const load = new PodsToSchedule(kubeconfig);
  await load.createNodes(Number(flags.nodes));
  for (const [name, [program = '', ...args]] of Object.entries(schedulers)) {
    const scheduler = new LoggedProcess(program, [...args, `--kubeconfig=${kubeconfig}`, '--leader-elect=false']);
    try {
      for (const kind of kinds) {
        await load.reset({});
        const before = cpuSeconds(scheduler.pid);
        const namespace = `${kind}-${Object.keys(table).length}`;
        const rate = await load.rateOf(namespace, Number(flags.pods), podKinds[kind]!);
        const cpuMs = ((cpuSeconds(scheduler.pid) - before) * 1000) / Number(flags.pods);
        table[name] = {
          ...table[name],
          [`${kind}, pods/s`]: Math.round(rate),
          [`${kind}, CPU ms per pod`]: Number(cpuMs.toFixed(1)),
        };
        console.log(`${name}: ${kind} ${Math.round(rate)} pods/s`);
      }
    } finally {
      await scheduler.stop();
    }
  }
  await load.close();
});
console.table(table);
