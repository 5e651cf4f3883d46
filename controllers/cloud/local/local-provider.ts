import type { CloudProvider, Instances } from '../provider.ts';
import { nodeAddress } from './addresses.ts';
import { LocalBalancers, type LocalBalancersOptions } from './local-balancers.ts';

/** Each node is a process on this machine. A stopped node may start again, so its Node object is never deleted. */
const localInstances = ({ apiPort, clusterName }: LocalBalancersOptions): Instances => ({
  exists: () => Promise.resolve(true),
  isShutDown: () => Promise.resolve(false),
  metadata: (node) => {
    const address = nodeAddress(node, apiPort);
    if (address === undefined) return Promise.resolve(undefined);
    const providerId = `kuorum://${clusterName}/${node.metadata?.name}`;
    return Promise.resolve({ providerId, addresses: [{ type: 'ExternalIP', address }] });
  },
});

/** The cloud provider for a cluster that runs on one machine. */
export function localProvider(options: LocalBalancersOptions): CloudProvider {
  const loadBalancers = new LocalBalancers(options);
  return {
    name: 'kuorum',
    loadBalancers,
    ...(options.openPorts !== undefined && { instances: localInstances(options) }),
    stop: () => loadBalancers.stop(),
  };
}
