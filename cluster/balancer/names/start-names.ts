import type { Log } from '../../../base/log.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { renewedPair } from '../../state/pki/renewed-pair.ts';
import { latestLayout } from '../../state/layout/state.ts';
import { serviceDialer } from '../sockets/dial-service.ts';
import { NamedServices } from './serve-names.ts';
import { nodesOf } from '../sockets/cluster-routes.ts';

/**
 * Starts the server that routes requests to Services by host name. It connects directly to the API servers that exist
 * now, and uses the balancer's port to reach any that are added later.
 */
export async function startNames(layout: Layout, port: number, log: Log): Promise<NamedServices> {
  const latest = latestLayout(layout);
  const client = createKubeClient({
    servers: [...layout.replicas.map(({ apiUrl }) => apiUrl), layout.balancerUrl],
    // use the controller manager's certificate, because that user may list and watch all kinds
    ...(await renewedPair(layout, 'controller-manager', log, 'ca')),
    userAgent: 'kuorum-names',
  });
  return new NamedServices({ client, port, dial: serviceDialer(layout), nodes: () => nodesOf(latest()), log });
}
