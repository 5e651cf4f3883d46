/** Measures the resource usage of a cluster's processes and folders. Needs Linux. */
import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { childrenOf } from '../../base/system/process-table.ts';
import { Cluster } from '../../cluster/cluster.ts';
import type { LocalCluster } from '../../testing/local-cluster.ts';
import { RestClient } from '../../client/rest-client.ts';
import type { Figure } from './growth.ts';
import { orEmptyList } from '../../base/system/proc-files.ts';

const megabyte = 1024 * 1024;

/**
 * Returns the bytes on disk of each file and folder.
 * Skips the logs of deleted pods, because nodes keep them for an hour on purpose.
 */
const sizesIn = (folder: string): number[] =>
  orEmptyList(() => readdirSync(folder, { withFileTypes: true })).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (path.endsWith('/logs/deleted')) return [];
    return [...orEmptyList(() => [lstatSync(path).blocks * 512]), ...(entry.isDirectory() ? sizesIn(path) : [])];
  });

const treeSize = (pid: number): number => childrenOf(pid).reduce((sum, child) => sum + treeSize(child), 1);

function nodeFigures(of: string, pid: number): Figure[] {
  const init = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  return [
    { of, unit: 'mounts', value: readFileSync(`/proc/${pid}/mountinfo`, 'utf8').split('\n').length },
    { of, unit: 'processes', value: treeSize(init) },
  ];
}

async function seriesAt(rest: RestClient, of: string, path: string): Promise<Figure[]> {
  const answer = await rest.request('GET', path).catch(() => undefined);
  return answer?.status === 200 ? [{ of, unit: 'series', value: answer.text.match(/^\w/gm)?.length ?? 0 }] : [];
}

/**
 * Takes one sample. The only replica process that it measures is `survivor`, which the test never kills. Restarts would
 * hide leaks in the other replicas.
 */
export async function measure(cluster: LocalCluster, survivor: string): Promise<Figure[]> {
  const { front, boundary, replicas, nodes } = await cluster.status();
  const processes = [front, boundary, replicas.find(({ name }) => name === survivor), ...nodes];
  const figures: Figure[] = [];
  for (const { name: of, pid, residentBytes } of processes.filter((each) => each !== undefined)) {
    if (pid === null) throw new Error(`${of} has ended`);
    figures.push({ of, unit: 'MB of memory', value: Math.round(residentBytes / megabyte) });
    figures.push({ of, unit: 'descriptors', value: readdirSync(`/proc/${pid}/fd`).length });
    if (nodes.some(({ name }) => name === of)) figures.push(...nodeFigures(of, pid));
  }
  for (const { name: of } of [...replicas, ...nodes, { name: 'logs' }]) {
    const sizes = sizesIn(join(cluster.dataDir, of));
    figures.push({ of, unit: 'MB on disk', value: Math.round(sizes.reduce((a, b) => a + b, 0) / megabyte) });
    figures.push({ of, unit: 'files', value: sizes.length });
  }
  const server = Cluster.open(cluster.dataDir).layout.replicas.find(({ name }) => name === survivor)?.apiUrl ?? '';
  const rest = RestClient.of(cluster.kubeconfig, { server });
  figures.push(...(await seriesAt(rest, survivor, '/metrics')));
  for (const { name } of nodes) figures.push(...(await seriesAt(rest, name, `/api/v1/nodes/${name}/proxy/metrics`)));
  await rest.close();
  return figures;
}
