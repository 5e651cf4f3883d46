/**
 * Measures a three-replica cluster with two different numbers of nodes, to see whether time and memory grow faster than
 * the number of objects:
 *
 *   npm run bench -- size [--nodes 500] [--times 10]
 *
 * For each simulated node there are six pods and eighteen ConfigMaps.
 * Prints each measurement for both sizes, and the ratio large / small.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { configMaps, deployments } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { placeCluster, type LocalCluster } from '../../../testing/local-cluster.ts';
import { fillWithConfigMaps } from './fill.ts';
import { latenessMetrics, latenessOf, worstMs, type Buckets } from './loop-delay.ts';
import { rounded } from '../../load/measure.ts';
import { componentPids, cpuSeconds, shareBytes } from '../../load/process-usage.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    nodes: { type: 'string', default: '500' },
    times: { type: 'string', default: '10' },
  },
});
const replicas = 3;
const workloads = 10;
const podsPerNode = 6;
const configMapsPerNode = 18;
const lists = 10;
const settleMs = 10_000;
const pollMs = 500;

type Figures = Record<string, number>;

async function secondsFor(work: () => Promise<unknown>): Promise<number> {
  const beginMs = systemClock.monotonicMs();
  await work();
  return (systemClock.monotonicMs() - beginMs) / 1000;
}

async function meanSecondsFor(work: () => Promise<unknown>): Promise<number> {
  const total = await secondsFor(async () => {
    for (let i = 0; i < lists; i++) await work();
  });
  return total / lists;
}

/**
 * Reads a response without parsing it, because parsing would take the client longer than the server needs to respond.
 */
async function readWhole(client: KubeClient, path: string): Promise<void> {
  for await (const part of await client.stream!(path)) void part;
}

/** Starts the pods through several Deployments, and waits until all are ready. */
async function runPods(client: KubeClient, count: number): Promise<void> {
  const names = Array.from({ length: workloads }, (_, i) => `web-${i}`);
  for (const app of names) {
    const spec = { terminationGracePeriodSeconds: 1, containers: [{ name: 'c', image: 'nginx:1' }] };
    const template = { metadata: { labels: { app } }, spec };
    const replicas = count / workloads;
    const deployment = { metadata: { name: app }, spec: { replicas, selector: { matchLabels: { app } }, template } };
    await client.resource(deployments).create(deployment, 'default');
  }
  const countReady = async (): Promise<number> => {
    const { items } = await client.resource(deployments).list({ namespace: 'default' });
    return items.reduce((sum, { status }) => sum + (status?.readyReplicas ?? 0), 0);
  };
  while ((await countReady()) < count) await sleep(pollMs);
}

const up = (cluster: LocalCluster, nodes: number): Promise<unknown> => {
  const sizes = [`--replicas=${replicas}`, `--nodes=${nodes}`];
  return cluster.run('up', '--detach', '--runtime=simulated', `--port=${cluster.port}`, ...sizes);
};

async function measure(nodes: number): Promise<Figures> {
  const cluster = await placeCluster(replicas);
  const figures: Figures = { objects: nodes * (1 + podsPerNode + configMapsPerNode) };
  const sumOf = (of: (pid: number) => number): number =>
    [...componentPids(cluster.dataDir).values()].reduce((sum, pid) => sum + of(pid), 0);
  try {
    await up(cluster, nodes);
    const config = loadKubeconfig(cluster.kubeconfig);
    const lateness = (): Promise<Buckets> => latenessOf(latenessMetrics['own lateness'], cluster, replicas);
    const client = createKubeClient({ ...config, userAgent: 'bench' });
    try {
      figures['s until all ConfigMaps are written'] = await secondsFor(() =>
        fillWithConfigMaps(client, nodes * configMapsPerNode),
      );
      const before = sumOf(cpuSeconds);
      const lateBefore = await lateness();
      figures['s until all pods are ready'] = await secondsFor(() => runPods(client, nodes * podsPerNode));
      figures['CPU s until all pods are ready'] = sumOf(cpuSeconds) - before;
      figures['longest event loop delay caused by its own CPU time, ms'] = worstMs(lateBefore, await lateness());
      await sleep(settleMs);
      for (const [name, pid] of componentPids(cluster.dataDir)) {
        const group = `MB of ${name.replace(/-\d+$/, 's')}`;
        figures[group] = (figures[group] ?? 0) + shareBytes(pid) / 1e6;
      }
      figures['s for a list of all pods'] = await meanSecondsFor(() => readWhole(client, '/api/v1/pods'));
      figures['s for a ConfigMap list that matches nothing'] = await meanSecondsFor(() =>
        client.resource(configMaps).list({ labelSelector: 'app=none' }),
      );
    } finally {
      await client.close();
    }
    await cluster.run('down');
    figures['s for a restart of the cluster'] = await secondsFor(() => up(cluster, nodes));
    return figures;
  } finally {
    await cluster.destroy();
  }
}

const nodes = Number(flags.nodes);
const times = Number(flags.times);
const small = await measure(nodes);
const large = await measure(nodes * times);
const table = Object.fromEntries(
  Object.entries(small).map(([what, value]) => {
    const grown = large[what] ?? NaN;
    const row = { [`${nodes} nodes`]: rounded(value), [`${nodes * times} nodes`]: rounded(grown) };
    return [what, { ...row, ratio: rounded(grown / value) }];
  }),
);
console.table(table);
