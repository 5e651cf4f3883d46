import { join } from 'node:path';
import type { Test } from 'tap';
import { startCluster, type ClusterOptions, type LocalCluster } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

/** Starts one replica and two nodes with real containers and a new image store. Destroys them when the test ends. */
export async function startContainerCluster(t: Test, settings?: ClusterOptions['settings']): Promise<LocalCluster> {
  process.env['KUORUM_IMAGES'] = join(temporaryFolder(t), 'images');
  const cluster = await startCluster({ replicas: 1, nodes: 2, runtime: 'oci', settings });
  t.teardown(() => cluster.destroy());
  return cluster;
}
