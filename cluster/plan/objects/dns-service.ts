import { isInvalid, messageOf } from '../../../client/api-errors.ts';
import { services } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { hasNodeNetwork } from '../../state/layout/node-network.ts';
import { createIfMissing } from './create-if-missing.ts';
import { ensureEndpoints } from './ensure-endpoints.ts';

/** Programs expect the cluster's DNS Service to be named `kube-dns`. */
const metadata = {
  name: 'kube-dns',
  namespace: 'kube-system',
  labels: { 'k8s-app': 'kube-dns', 'kubernetes.io/cluster-service': 'true' },
};
const ports = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
];

/**
 * Creates the Service of the cluster's nameserver. Without a selector it routes to the built-in nameserver. If the user
 * adds a selector, as CoreDNS' manifests do, it routes to the selected pods.
 */
export async function ensureDnsService(client: KubeClient, layout: Layout): Promise<void> {
  const { apiAddresses, dnsServiceAddresses: clusterIPs } = layout;
  const spec = { clusterIP: clusterIPs[0], clusterIPs: [...clusterIPs], ipFamilyPolicy: 'PreferDualStack', ports };
  const service = await createIfMissing(client.resource(services), { metadata, spec }).catch((error: unknown) => {
    if (!isInvalid(error) || !messageOf(error).includes('spec.clusterIP')) throw error;
    return undefined; // another Service has the cluster IP, such as that of a user's own CoreDNS
  });
  if (!hasNodeNetwork(layout)) return;
  if (service === undefined || Object.keys(service.spec?.selector ?? {}).length > 0) return;
  const subsets = [{ addresses: apiAddresses.map((ip) => ({ ip })), ports }];
  await ensureEndpoints(client, { metadata, subsets });
}
