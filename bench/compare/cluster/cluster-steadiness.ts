/**
 * Measures the event loop delay of a cluster's three replicas under load. It creates large CRDs, and then schedules
 * pods with anti-affinity, first with our scheduler and then with the real kube-scheduler, which runs without its
 * usual limit of 50 requests per second. Run:
 *
 *   npm run bench -- event-loop [--definitions 100] [--nodes 1000] [--pods 900]
 *
 * In the output, "own lateness" is the part of the delay caused by the event loop's own CPU time. It does not depend on
 * other work on the machine. The benchmark needs kubectl. It skips kube-scheduler if that is not installed.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { startCluster } from '../../../testing/local-cluster.ts';
import { findPeer } from '../../../testing/peers.ts';
import { LoggedProcess } from '../../../testing/logged-process.ts';
import { largeDefinition } from './large-definition.ts';
import { latenessMetrics, latenessOf, worstMs, type Buckets } from './loop-delay.ts';
import { PodsToSchedule, podKinds } from '../controllers/pods-to-schedule.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    definitions: { type: 'string', default: '100' },
    nodes: { type: 'string', default: '1000' },
    pods: { type: 'string', default: '900' },
  },
});
const replicas = 3;
const realName = 'kube-scheduler';

const cluster = await startCluster({ replicas, nodes: 0 });

const latenessSoFar = (): Promise<Buckets[]> =>
  Promise.all(Object.values(latenessMetrics).map((metric) => latenessOf(metric, cluster, replicas)));

const rows: Record<string, Record<string, string | number>> = {};
async function measure(name: string, work: () => Promise<Record<string, string | number>>): Promise<void> {
  const before = await latenessSoFar();
  const found = await work();
  const after = await latenessSoFar();
  const late = Object.keys(latenessMetrics).map(
    (title, i) => [`worst ${title}`, `≤ ${worstMs(before[i]!, after[i]!)} ms`] as const,
  );
  rows[name] = { ...found, ...Object.fromEntries(late) };
  console.log(name, rows[name]);
}

async function applyDefinitions(): Promise<Record<string, number>> {
  let failed = 0;
  for (let i = 0; i < Number(flags.definitions); i++) {
    const input = JSON.stringify(largeDefinition(`big${i}s`));
    const { code, stderr } = await cluster.tryKubectl(['apply', '--server-side', '-f', '-'], { input });
    if (code === 0) continue;
    failed++;
    console.log(stderr);
  }
  return { created: Number(flags.definitions) - failed, failed };
}

const load = new PodsToSchedule(cluster.kubeconfig);
async function measureScheduler(name: string, namespace: string, spec: object): Promise<void> {
  await load.reset(spec);
  await measure(name, async () => {
    const rate = await load.rateOf(namespace, Number(flags.pods), { ...podKinds['anti'], ...spec });
    return { 'pods/s': Math.round(rate * 10) / 10 };
  });
}

async function measureReal(program: string): Promise<void> {
  const file = join(cluster.dataDir, 'kube-scheduler.json');
  const config = {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    clientConnection: { kubeconfig: cluster.kubeconfig, qps: 10_000, burst: 10_000 },
    leaderElection: { leaderElect: false },
    profiles: [{ schedulerName: realName }],
  };
  writeFileSync(file, JSON.stringify(config));
  const scheduler = new LoggedProcess(program, [`--config=${file}`, '--secure-port=0']);
  try {
    await measureScheduler(realName, 'real', { schedulerName: realName });
  } finally {
    await scheduler.stop();
  }
}

try {
  if (Number(flags.definitions) > 0) await measure('large definitions', applyDefinitions);
  if (Number(flags.pods) > 0) {
    await load.createNodes(Number(flags.nodes));
    await measureScheduler('our scheduler', 'ours', {});
    const real = findPeer(realName);
    if (real !== undefined) await measureReal(real);
  }
} finally {
  await load.close();
  await cluster.destroy();
}
console.table(rows);
const [ours, theirs] = ['our scheduler', realName].map((name) => Number(rows[name]?.['pods/s']));
if (ours && theirs) console.log(`our scheduler is ${(ours / theirs).toFixed(1)} times as fast as kube-scheduler`);
