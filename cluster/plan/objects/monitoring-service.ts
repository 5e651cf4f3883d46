import { services } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import { type Layout, allReplicas } from '../../state/layout/layout.ts';
import { monitoredParts, monitoredPorts } from '../../state/layout/monitored-ports.ts';
import { createIfMissing } from './create-if-missing.ts';
import { ensureEndpoints } from './ensure-endpoints.ts';

const metadata = {
  name: 'kuorum-replicas',
  namespace: 'kube-system',
  labels: { 'app.kubernetes.io/name': 'kuorum-replicas' },
};

/** Creates the Service through which Prometheus discovers all replicas, and updates its Endpoints. */
export async function ensureMonitoringService(client: KubeClient, layout: Layout): Promise<void> {
  const replicas = allReplicas(layout).sort((a, b) => a.apiPort - b.apiPort);
  const ports = monitoredParts
    .filter((name) => name !== 'kube-etcd' || hasOwnStore(layout.config))
    .map((name) => ({ name, port: monitoredPorts[name], protocol: 'TCP' }));
  const addresses = replicas.flatMap(({ addresses: own }) => own.slice(0, 1)).map((ip) => ({ ip }));
  if (addresses.length === 0) return;
  const spec = { clusterIP: 'None', ports };
  await createIfMissing(client.resource(services), { metadata, spec });
  await ensureEndpoints(client, { metadata, subsets: [{ addresses, ports }] });
}
