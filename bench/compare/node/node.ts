/**
 * Compares the cost of a pod on a node of `kuorum up` with containerd's, under the same kubelet in the same run:
 *
 *   npm run bench -- node [--pods 100] [--save]
 *
 * It needs root and containerd. CPU time is that of the whole machine from the first request until the last pod runs.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Pod } from '../../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { pods, serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { placeCluster } from '../../../testing/local-cluster.ts';
import { ImageStore } from '../../../node/images/image-store.ts';
import { busyboxImage } from '../../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../../node/images/testing/images.ts';
import { containerdMissing, startContainerd, testImage } from '../../../node/kubelet/testing/containerd.ts';
import { shareBytes } from '../../load/process-usage.ts';
import { summaryOf } from '../../report/summary.ts';
import { saveResult } from '../report/save-result.ts';

const { values: flags } = parseArgs({
  options: { pods: { type: 'string', default: '100' }, save: { type: 'boolean', default: false } },
});
const podCount = Number(flags.pods);
const singleStarts = 15;
/** The containers' own program. All other new processes are overhead. */
const program = ['sleep', '99999'];
const settleMs = 10_000;
const ticksPerSecond = 100;

/** Returns the CPU time of the whole machine in seconds. */
function machineSeconds(): number {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = (
    readFileSync('/proc/stat', 'utf8').split('\n')[0] ?? ''
  )
    .split(/\s+/)
    .slice(1)
    .map(Number);
  return (user + nice + system + irq + softirq) / ticksPerSecond;
}

const processes = (): Set<number> => new Set(readdirSync('/proc').map(Number).filter(Boolean));

function overheadBytes(before: ReadonlySet<number>): number {
  let sum = 0;
  for (const pid of processes()) {
    if (before.has(pid)) continue;
    try {
      if (readFileSync(`/proc/${pid}/cmdline`, 'utf8') !== `${program.join('\0')}\0`) sum += shareBytes(pid);
    } catch {
      // the process has ended
    }
  }
  return sum;
}

const podNamed = (name: string): Pod => ({
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: testImage, imagePullPolicy: 'Never', command: program }],
  },
});

const isRunning = ({ status }: Pod): boolean => status?.containerStatuses?.[0]?.state?.running !== undefined;

/** Starts the pods. Resolves with the milliseconds until all run. */
async function start(client: KubeClient, names: readonly string[]): Promise<number> {
  const api = client.resource<Pod>(pods);
  const abort = new AbortController();
  const { metadata } = await api.list({ namespace: 'default' });
  const waiting = new Set(names);
  const events = api.watch({ namespace: 'default', resourceVersion: metadata.resourceVersion, signal: abort.signal });
  const beganMs = systemClock.monotonicMs();
  const created = Promise.all(names.map((name) => api.create(podNamed(name), 'default')));
  for await (const event of events) {
    if (event.type !== 'MODIFIED' || !isRunning(event.object)) continue;
    waiting.delete(event.object.metadata?.name ?? '');
    if (waiting.size === 0) break;
  }
  const tookMs = systemClock.monotonicMs() - beganMs;
  abort.abort();
  await created;
  return tookMs;
}

const round = (value: number, digits = 0): number => Number(value.toFixed(digits));

async function measure(runtime: string): Promise<Record<string, number>> {
  const cluster = await placeCluster(1);
  const file = join(cluster.dataDir, 'cluster.yaml');
  writeFileSync(file, `replicas: 1\nport: ${cluster.port}\nnodes: { count: 1, runtime: '${runtime}' }\n`);
  try {
    await cluster.run('up', '--detach', '-f', file);
    const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
    while ((await client.resource(serviceAccounts).list({ namespace: 'default' })).items.length === 0) await sleep(100);
    await start(client, ['warm-up']);
    await sleep(settleMs);
    const single: number[] = [];
    for (let i = 0; i < singleStarts; i++) single.push(await start(client, [`single-${i}`]));
    await client.resource<Pod>(pods).deleteCollection({ namespace: 'default' });
    while ((await client.resource<Pod>(pods).list({ namespace: 'default' })).items.length > 0) await sleep(100);
    await sleep(settleMs);
    const before = processes();
    const idleFrom = machineSeconds();
    await sleep(settleMs);
    const idleShare = (machineSeconds() - idleFrom) / settleMs;
    const from = machineSeconds();
    const allMs = await start(
      client,
      Array.from({ length: podCount }, (_, i) => `many-${i}`),
    );
    const seconds = machineSeconds() - from - idleShare * allMs;
    await sleep(settleMs);
    const overhead = overheadBytes(before) / podCount;
    await client.close();
    return {
      'one pod runs after, ms (median)': round(summaryOf(single).median),
      [`${podCount} pods run after, s`]: round(allMs / 1000, 1),
      'CPU time of a pod, ms': round((seconds * 1000) / podCount),
      'memory of a pod beside its program, MB': round(overhead / 1e6, 2),
    };
  } finally {
    await cluster.destroy();
  }
}

const missing = containerdMissing();
if (missing !== undefined) throw new Error(missing);
const folder = mkdtempSync(join(tmpdir(), 'kuorum-bench-node-'));
process.env['KUORUM_IMAGES'] = join(folder, 'images');
const containerd = await startContainerd({ snapshotter: 'overlayfs' });
const table: Record<string, Record<string, number>> = {};
try {
  const images = await ImageStore.open(join(folder, 'images'));
  const image = await busyboxImage();
  await writeLayout(join(folder, 'layout'), [pointerTo(image, named(testImage))], [image]);
  await images.load(join(folder, 'layout'));
  table['kuorum'] = await measure('oci');
  table['containerd'] = await measure(containerd.endpoint);
} finally {
  await containerd.close();
  rmSync(folder, { recursive: true, force: true });
}
console.table(table);
if (flags.save) {
  saveResult('node', `npm run bench -- node ${process.argv.slice(2).join(' ')}`, { runtimes: table });
}
