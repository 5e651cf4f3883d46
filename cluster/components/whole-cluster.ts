import { createLog, type Log } from '../../base/log.ts';
import type { Layout } from '../state/layout/layout.ts';
import { writeKubeconfig } from '../state/kubeconfig/kubeconfig-file.ts';
import { withAdminClient } from '../state/pki/admin-client.ts';
import { ensurePki } from '../state/pki/cluster-pki.ts';
import { ensureFirstObjects } from '../plan/objects/first-objects.ts';
import { startNode } from './node.ts';
import { startReplica, type ReplicaOptions } from './replica.ts';
import { noteSingleProcess } from '../processes/lifecycle/single-process.ts';

/** True if one process can run the whole cluster: a single replica, and nodes with simulated pods. */
export const fitsOneProcess = ({ config, replicas, fleet }: Layout): boolean =>
  replicas.length === 1 && fleet.length === 0 && (config.nodes.count === 0 || config.nodes.runtime === 'embedded');

/** Gives the balancer's port to the API server, because there is no balancer. */
function withoutBalancer(layout: Layout): Layout {
  const { port } = layout.config;
  return {
    ...layout,
    replicas: layout.replicas.map((each) => ({ ...each, apiPort: port, apiUrl: layout.balancerUrl })),
  };
}

const makeFirstObjects = (layout: Layout, log: Log): Promise<void> =>
  withAdminClient(layout, [layout.balancerUrl], 'kuorum-up', (client) =>
    ensureFirstObjects(client, layout, true, (line) => log.warn({}, line)),
  );

/**
 * Runs a whole cluster in this process, using half as much CPU time as separate processes.
 * Meant for clusters that are deleted when they stop. Resolves when the API server is ready; nodes join soon after.
 */
export async function runWholeCluster(
  several: Layout,
  options: Omit<ReplicaOptions, 'isDurable' | 'beforeControllers'> = {},
  log = createLog('cluster'),
): Promise<void> {
  const layout = withoutBalancer(several);
  await ensurePki(layout, false);
  writeKubeconfig(layout, false);
  noteSingleProcess(layout);
  const [replica] = layout.replicas;
  const beforeControllers = (): Promise<void> => makeFirstObjects(layout, log);
  const { parts } = await startReplica(layout, replica!, log, { ...options, isDurable: false, beforeControllers });
  for (const { name, failed } of parts) {
    void failed?.then((error) => {
      log.error({ error: error.message }, `${name} failed: ${error.message}`);
      process.exit(1);
    });
  }
  await Promise.all(parts.flatMap(({ ready }) => ready ?? []));
  for (const node of layout.nodes) void startNode(layout, node, false, log);
}
