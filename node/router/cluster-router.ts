import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { familyOf, type IpFamily } from '../../base/net/ip-block.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import { serveConnect } from './connect-server.ts';
import { dial } from './dial.ts';
import { dnsPort, startDnsServer, type AnswerQuery } from '../dns/dns-server.ts';
import type { Router } from './node-router.ts';
import { redirectOutward } from './outward-firewall.ts';
import { firewallListeners, startOutwardRelay } from './outward-relay.ts';
import { startRelay } from './relay.ts';
import { ResolverConnection } from '../dns/resolver-connection.ts';

export interface ClusterRouterOptions {
  /** the folder of the sockets that connect the cluster's nodes with the machine */
  readonly runDir: string;
  /** the addresses at which nodes and pods reach both the API servers and the nameserver; one for each IP family */
  readonly apiAddresses: readonly string[];
  readonly apiPort: number;
  /** ports of this machine that pods reach at `apiAddresses` */
  readonly sharedPorts?: readonly number[];
  /** the cluster IPs of the Service `kubernetes`. The router listens on them, for nodes without a Service proxy */
  readonly apiServiceAddresses: readonly string[];
  /** the same for the Service `kube-dns` */
  readonly dnsServiceAddresses?: readonly string[];
  /** the ranges of nodes, pods and Services. All other addresses are outside the cluster */
  readonly clusterRanges: readonly string[];
  readonly log: Log;
  /** returns the function that answers DNS queries. It can pass queries to `outside`, this machine's resolver */
  readonly names?: (outside: AnswerQuery) => AnswerQuery;
}

const httpsPort = 443;
/** Special ranges, such as loopback, link-local and multicast, for which the router forwards no connections. */
const unreachableRanges: Readonly<Record<IpFamily, readonly string[]>> = {
  IPv4: ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'],
  IPv6: ['::1/128', 'fe80::/10', 'ff00::/8'],
};

/**
 * Relays traffic between the machine and the outer network namespace, which links all nodes. This process must be in
 * that namespace. The router gives pods API access, DNS and outbound connections, so these keep working while a kubelet
 * is down. If a part of the router fails to start, a warning says what pods can no longer do.
 */
export async function startClusterRouter(options: ClusterRouterOptions): Promise<Router> {
  const { runDir, apiAddresses, apiPort, apiServiceAddresses, clusterRanges, log } = options;
  const { dnsServiceAddresses = [], sharedPorts = [], names = (outside) => outside } = options;
  const resolver = new ResolverConnection(socketIn(runDir, 'resolver'));
  const families = apiAddresses.map(familyOf);
  const listeners = firewallListeners(families);
  // skip the API port and the ports of the firewall's listeners: other listeners already serve them
  const ownPorts = sharedPorts.filter((port) => port !== apiPort && !listeners.some((each) => each.port === port));
  const startOutward = async (): Promise<Router> => {
    for (const family of families) {
      const ofCluster = clusterRanges.filter((range) => familyOf(range) === family);
      await redirectOutward(family, [...ofCluster, ...unreachableRanges[family]]);
    }
    return startOutwardRelay(socketIn(runDir, 'outward'), listeners);
  };
  const addresses = [
    ...apiAddresses.map((host) => ({ host, port: apiPort })),
    ...apiServiceAddresses.map((host) => ({ host, port: httpsPort })),
  ];
  const starts: Readonly<Record<string, Promise<Router>>> = {
    'pods cannot reach the API': startRelay({ addresses, socket: socketIn(runDir, 'front') }),
    'webhooks will be unreachable while their kubelet is down': serveConnect({
      socket: socketIn(runDir, 'nodes'),
      dial,
      passesUdp: true,
    }),
    'pods cannot reach addresses outside of the cluster': startOutward(),
    'pods cannot reach the shared ports of this machine': startOutwardRelay(
      socketIn(runDir, 'outward'),
      apiAddresses.flatMap((host) => ownPorts.map((port) => ({ host, port }))),
    ),
    'pods cannot resolve DNS names': startDnsServer(
      [...apiAddresses, ...dnsServiceAddresses].map((host) => ({ host, port: dnsPort })),
      names((query) => resolver.ask(query)),
    ),
  };
  const parts = await Promise.all(
    Object.entries(starts).map(([lack, start]) =>
      start.catch((error: unknown) => {
        log.warn({ error: messageOf(error) }, `${lack}: ${messageOf(error)}`);
        return { stop: () => Promise.resolve() };
      }),
    ),
  );
  return {
    stop: async () => {
      resolver.close();
      await Promise.all(parts.map((part) => part.stop()));
    },
  };
}
