import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { watchFolder } from '../../base/files/watch-folder.ts';
import type { Log } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { startFleet } from '../../node/fleet/fleet.ts';
import { haltsFile, haltsOf } from '../processes/fleet.ts';
import { type Layout, fleetName } from '../state/layout/layout.ts';
import { loopbacksFor } from '../state/layout/loopbacks.ts';
import { renewedPair } from '../state/pki/renewed-pair.ts';
import { kubeletServerOf } from './kubelet-server-of.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

/** The number of Lease renewals per node grace period. */
const renewalsPerGracePeriod = 2;

/** Starts all nodes of a large simulated cluster. */
export async function runFleet(layout: Layout, log: Log): Promise<Part[]> {
  const client = createKubeClient({
    servers: [layout.balancerUrl, ...layout.replicas.map((replica) => replica.apiUrl)],
    // all nodes share this client, so it uses the admin certificate: a node's certificate would cover only one Node
    ...(await renewedPair(layout, 'admin', log, 'ca')),
    userAgent: 'kuorum-nodes',
  });
  const hostIps = loopbacksFor(layout.config.network.podCidr);
  const server = await kubeletServerOf(layout, fleetName, log);
  const fleet = await startFleet({
    client,
    nodes: layout.fleet,
    hostIps,
    dataDir: layout.dataDir,
    leaseMs: layout.config.timeouts.nodeGracePeriod / renewalsPerGracePeriod,
    halted: () => new Set(Object.keys(haltsOf(layout))),
    server: server && { ...server, address: hostIps[0] },
    log,
  });
  const folder = dirname(haltsFile(layout));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const unwatch = watchFolder(folder, () => fleet.look());
  return [
    { name: 'commands', stop: () => Promise.resolve(unwatch()) },
    { name: 'client', stop: () => client.close() },
    { name: 'nodes', stop: () => fleet.stop() },
  ];
}
