/**
 * The runtime forwards host ports in user space, so their traffic seems to come from the node, which every policy
 * allows. While policies exist, DNAT takes that traffic to the pod instead, and the policies see its real addresses.
 * The node and the pod itself still connect through the runtime.
 */
import { isIPv4, isIPv6 } from 'node:net';
import { ipFamily } from '../../../api/meta/ip.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { NetworkPolicy } from '../../../api/types/networking-v1.ts';
import { targetText } from '../../../base/net/connect-target.ts';
import { inKeyOrder } from '../../../client/types.ts';
import type { Family } from '../endpoint-places.ts';
import { zoneFor } from '../flow-slots.ts';
import { addressOf, type PolicyView } from './policy-allowances.ts';

export interface HostPortRoute {
  /** such as `tcp` */
  readonly protocol: string;
  /** undefined for all addresses of the node */
  readonly hostIp: string | undefined;
  readonly hostPort: number;
  readonly podIp: string;
  /** the pod's address and port, such as `10.244.1.3:8080` */
  readonly target: string;
  /** for UDP, a conntrack zone that changes with the target, so that open flows follow the host port to a new pod */
  readonly zone: number | undefined;
}

/** The API does not validate `hostIP`, and one malformed address would make the firewall reject all policies. */
const isAddressOf = (text: string, family: Family): boolean =>
  ipFamily(text) === family && (family === 'IPv4' ? isIPv4(text) : isIPv6(text));

/** Returns the host ports of this node's pods, in one address family. */
export function hostPortRoutes(
  policies: readonly NetworkPolicy[],
  { pods, nodeName, family }: PolicyView,
): HostPortRoute[] {
  if (policies.length === 0) return [];
  const anyAddress = family === 'IPv4' ? '0.0.0.0' : '::';
  return inKeyOrder(pods.filter((pod) => pod.spec?.nodeName === nodeName && !isPodFinished(pod))).flatMap((pod) => {
    const podIp = addressOf(pod, family);
    if (podIp === undefined) return [];
    const ports = (pod.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
    return ports.flatMap(({ protocol = 'TCP', hostIP = '', hostPort, containerPort }) => {
      // for a pod without IPv6, the runtime's socket at `::` accepts IPv4 clients
      const isAny = hostIP === '' || hostIP === anyAddress || (hostIP === '::' && !addressOf(pod, 'IPv6'));
      if (!hostPort || !(isAny || isAddressOf(hostIP, family))) return [];
      const target = targetText({ host: podIp, port: containerPort });
      return {
        protocol: protocol.toLowerCase(),
        hostIp: isAny ? undefined : hostIP,
        hostPort,
        podIp,
        target,
        zone: protocol === 'UDP' ? zoneFor(target) : undefined,
      };
    });
  });
}
