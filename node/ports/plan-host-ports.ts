/**
 * Decides which ports of this machine route to NodePorts, and which Services get a warning.
 *
 *     NodePort 30080                      →  listen on 127.0.0.1:30080
 *     node-1 with ExternalIP 127.25.43.1  →  and on 127.25.43.1:30080
 *     refused: 30080 (EADDRINUSE)         →  a Warning
 */
import type { Node, Pod, Service } from '../../api/types/core-v1.ts';
import { isLoopback } from '../../base/net/ip-address.ts';
import { keyOf } from '../../client/types.ts';

export interface HostPort {
  readonly port: number;
  /** the address on this machine; default 127.0.0.1 */
  readonly address?: string;
  /** TCP by default */
  readonly protocol?: 'UDP';
  /**
   * where the node forwards the traffic. `host` defaults to the node's own address: its IPv6 address if `family` is
   * set, otherwise preferably its IPv4 address
   */
  readonly to: { readonly host?: string; readonly port: number; readonly family?: 'IPv6' };
}

/** Returns an id such as `80` or `53/udp`, because TCP and UDP have separate ports. */
export const portId = ({ port, protocol }: Pick<HostPort, 'port' | 'protocol'>): string =>
  protocol === 'UDP' ? `${port}/udp` : String(port);

/** `address` is on this machine, and routes to a node's NodePorts. `node` lists that node's InternalIPs. */
export interface NodePortAddresses {
  readonly address: string;
  /** one address for each family */
  readonly node: readonly string[];
}

/** Picks the node address to forward to: IPv6 for an IPv6-only Service, otherwise preferably IPv4. */
export const addressFor = ({ to }: Pick<HostPort, 'to'>, addresses: readonly string[]): string | undefined =>
  to.family === 'IPv6'
    ? addresses.find((each) => each.includes(':'))
    : (addresses.find((each) => !each.includes(':')) ?? addresses[0]);

/** Returns undefined if the node has no address on this machine. */
export function nodePortAddressesOf({ status }: Node): NodePortAddresses | undefined {
  const of = (wanted: string): string[] =>
    (status?.addresses ?? []).filter(({ type }) => type === wanted).map(({ address }) => address);
  const address = of('ExternalIP').find((each) => each.startsWith('127.'));
  const node = of('InternalIP').filter((each) => !isLoopback(each));
  return address !== undefined && node.length > 0 ? { address, node } : undefined;
}

/** Maps the `portId` of each port that could not be opened to its error code. */
export type RefusedPorts = Readonly<Record<string, string>>;
/** The error code if the balancer has reached its limit of open ports. */
export const tooManyPorts = 'too many';

export interface PortWarning {
  readonly object: Service | Pod;
  readonly reason: string;
  readonly message: string;
}

export interface HostPortsPlan {
  readonly listen: readonly HostPort[];
  readonly warnings: readonly PortWarning[];
}

/** Why a port does not route to its Service or pod. */
interface Problem {
  readonly reason: string;
  readonly text: string;
}

const atLocalhost = '127.0.0.1';
const atNodes = 'the ExternalIP of each node';
const notSctp: Problem = {
  reason: 'ProtocolNotSupported',
  text: 'only TCP and UDP ports can be opened on this machine',
};

export function problemOf(code: string): Problem {
  if (code === 'EADDRINUSE') return { reason: 'PortInUse', text: 'another program or Service uses the port' };
  if (code === 'EACCES' || code === 'EPERM') {
    return { reason: 'PortNotPermitted', text: 'this machine lets only root open the port' };
  }
  if (code === tooManyPorts) return { reason: 'TooManyPorts', text: 'too many ports of the cluster are open' };
  return { reason: 'PortNotOpen', text: `the port could not be opened: ${code}` };
}

/** Sorts objects from oldest to newest. If several objects request the same port, the oldest gets it. */
export const byAge = (a: Service | Pod, b: Service | Pod): number => {
  const [first, second] = [a, b].map((each) => `${each.metadata?.creationTimestamp} ${keyOf(each)}`) as [
    string,
    string,
  ];
  return first < second ? -1 : 1;
};

/** True for an IPv6-only Service. Looks at its cluster IPs, because the IP family fields may be absent. */
const hasOnlyV6 = ({ spec }: Service): boolean =>
  spec?.clusterIP?.includes(':') === true && (spec.clusterIPs ?? []).every((ip) => ip.includes(':'));

export const nodePortTarget = (service: Service, port: number): HostPort['to'] => ({
  port,
  ...(hasOnlyV6(service) && { family: 'IPv6' }),
});

const opensNodePorts = ({ spec }: Service): boolean => spec?.type === 'NodePort' || spec?.type === 'LoadBalancer';

/** Returns a warning for `object` if the port cannot be opened. `what` names the port in the message. */
export function portWarning(
  object: Service | Pod,
  what: string,
  { protocol, id }: { readonly protocol: string | undefined; readonly id: string },
  refused: RefusedPorts,
  refusedAtNodes: RefusedPorts,
): PortWarning[] {
  const code = refused[id] ?? refusedAtNodes[id];
  const problem = protocol === 'SCTP' ? notSctp : code === undefined ? undefined : problemOf(code);
  if (problem === undefined) return [];
  const place = protocol === 'SCTP' || id in refused ? atLocalhost : atNodes;
  return [{ object, reason: problem.reason, message: `${what} does not answer at ${place}: ${problem.text}` }];
}

/** Copies each port in `listen` once per node. The copy listens on that node's ExternalIP and routes to that node. */
export const portsOfNodes = (listen: readonly HostPort[], nodeAddresses: readonly NodePortAddresses[]): HostPort[] =>
  nodeAddresses.flatMap(({ address, node }) =>
    listen.flatMap((port) => {
      const host = addressFor(port, node);
      return host === undefined ? [] : [{ ...port, address, to: { host, port: port.port } }];
    }),
  );

/**
 * `refused` are the ports that could not be opened at 127.0.0.1, and `refusedAtNodes` those at the nodes' addresses.
 */
export function planHostPorts(
  services: readonly Service[],
  refused: RefusedPorts,
  refusedAtNodes: RefusedPorts = {},
): HostPortsPlan {
  const listen: HostPort[] = [];
  const warnings: PortWarning[] = [];
  for (const service of services.filter(opensNodePorts).toSorted(byAge)) {
    for (const each of service.spec?.ports ?? []) {
      const { nodePort: port, protocol } = each;
      if (!port) continue;
      const to = nodePortTarget(service, port);
      const wanted: HostPort = { port, ...(protocol === 'UDP' && { protocol: 'UDP' }), to };
      if (protocol !== 'SCTP') listen.push(wanted);
      warnings.push(
        ...portWarning(service, `NodePort ${port}`, { protocol, id: portId(wanted) }, refused, refusedAtNodes),
      );
    }
  }
  return { listen, warnings };
}
