import type { Pod } from '../../api/types/core-v1.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import type { Log } from '../../base/log.ts';
import type { KubeletOptions } from '../../node/kubelet/kubelet-options.ts';
import type { ServiceProxy } from '../../node/proxy/service-proxy.ts';
import { familiesOf } from '../state/config/network-ranges.ts';
import type { Layout, NodePlace } from '../state/layout/layout.ts';
import { machineRangeOf } from '../state/layout/machine-range.ts';
import { renewedPair } from '../state/pki/renewed-pair.ts';
import { onceNftIsInstalled } from './once-nft-is-installed.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

/**
 * Runs the Service proxy and enforces NetworkPolicies in the node's network namespace, where this process runs.
 * With an external proxy, only enforces policies.
 */
export async function serviceProxyOf(
  layout: Layout,
  { name, podCidr }: NodePlace,
  log: Log,
): Promise<Part & Pick<KubeletOptions, 'untilUnused'>> {
  const { createKubeClient } = await import('../../client/kube-client.ts');
  const { NetworkPolicies } = await import('../../node/proxy/policies/network-policies.ts');
  const { startServiceProxy } = await import('../../node/proxy/service-proxy.ts');
  const own = log.child({ part: 'proxy' });
  const client = createKubeClient({
    servers: [layout.balancerUrl],
    ...(await renewedPair(layout, 'kube-proxy', own, 'ca')),
    userAgent: `kuorum-proxy/${name}`,
  });
  const families = familiesOf(layout.config.network.podCidr);
  const podCidrs = familyItems(layout.config.network.podCidr);
  const nameserver = {
    addresses: [...layout.apiAddresses, ...layout.dnsServiceAddresses],
    aliases: [...layout.dnsServiceAddresses, ...podCidrs.map((cidr) => cidr.split('/')[0] ?? '')],
  };
  const policies = new NetworkPolicies({ client, nodeName: name, families, nameserver, log: own });
  policies.start();
  if (layout.config.network.proxy === 'external') {
    const stop = async (): Promise<void> => {
      await policies.stop();
      await client.close();
    };
    return { name: 'NetworkPolicies', stop };
  }
  const machineRange = machineRangeOf(layout);
  // the proxy must not reject traffic to these addresses when CoreDNS has no pods: the built-in nameserver answers it
  const answeredElsewhere = layout.dnsServiceAddresses;
  const ranges = { podCidrs, localPodCidrs: familyItems(podCidr), machineRange };
  const options = { client, nodeName: name, ...ranges, answeredElsewhere, families, log: own };
  const start = (): ServiceProxy => startServiceProxy(options);
  let proxy = start();
  const waitsForNft = onceNftIsInstalled(() => {
    policies.refresh();
    void proxy.stop().then(() => (proxy = start()));
  });
  const stop = async (): Promise<void> => {
    await Promise.all([waitsForNft.stop(), proxy.stop(), policies.stop()]);
    await client.close();
  };
  const untilUnused = async ({ status }: Pod): Promise<void> => {
    if (status?.podIP === status?.hostIP) return;
    await Promise.all((status?.podIPs ?? []).map(({ ip }) => proxy.untilUnused(ip)));
  };
  return { name: 'Service proxy', stop, untilUnused };
}
