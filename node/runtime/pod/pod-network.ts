import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseIp } from '../../../base/net/ip-address.ts';
import { familyItems, IpBlock } from '../../../base/net/ip-block.ts';
import { PodAddresses } from '../../cri/pod-addresses.ts';
import { runProgram } from '../run-program.ts';
import { type Traffic, trafficIn } from './traffic.ts';
import { findMachineRoutes, machineRangeIn, machineRoute, machineSysctls } from './machine-route.ts';
import { hasNamespaces, makeNamespaces, removeNamespaces } from './pod-namespaces.ts';

export const bridge = 'kuorum0';
/** the maximum length of an interface name */
const nameBytesMax = 15;

const inNetwork = (namespace: string, program: readonly string[], input = ''): Promise<string> =>
  runProgram(['nsenter', `--net=${namespace}`, ...program], { input });

const links = (namespace: string, ...lines: string[]): Promise<string> =>
  inNetwork(namespace, ['ip', '-batch', '-'], `${lines.join('\n')}\n`);

/**
 * Turns off br_netfilter, which Docker loads. With br_netfilter on, the bridge itself applies the Service rules, and
 * drops packets that a pod sends to itself through a Service.
 */
const withoutBridgeFilters =
  'for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e "$file" ] || echo 0 >"$file"; done';
/** Turns forwarding on, and ICMP redirects off. Redirects would let pods of one node bypass the Service rules. */
const routingV4 = `${withoutBridgeFilters}
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 0 >/proc/sys/net/ipv4/conf/all/send_redirects
echo 0 >/proc/sys/net/ipv4/conf/${bridge}/send_redirects`;
/** Turns IPv6 and forwarding on. Turns duplicate address detection off, so that the bridge reaches pods at once. */
const routingV6 = `${withoutBridgeFilters}
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
echo 0 >/proc/sys/net/ipv6/conf/${bridge}/disable_ipv6
echo 0 >/proc/sys/net/ipv6/conf/${bridge}/accept_dad`;

/** Pods use only the node's routes, ignore other pods' router advertisements, and use their addresses at once. */
const sysctlsV6 = {
  'net.ipv6.conf.all.disable_ipv6': '0',
  'net.ipv6.conf.default.disable_ipv6': '0',
  'net.ipv6.conf.default.accept_ra': '0',
  'net.ipv6.conf.default.accept_redirects': '0',
  'net.ipv6.conf.default.accept_dad': '0',
};

interface Gateway {
  readonly address: string;
  readonly range: string;
  /** the gateway's address with the prefix length of the pods' range: `10.244.1.1/24` */
  readonly addressWithPrefix: string;
  readonly isV6: boolean;
}

const gatewaysOf = (cidr: string): Gateway[] =>
  familyItems(cidr).flatMap((each) => {
    const block = IpBlock.parse(each);
    if (block === undefined) return [];
    const address = block.at(1);
    return [{ address, range: each, addressWithPrefix: `${address}/${block.bits}`, isV6: block.family === 'IPv6' }];
  });

const single = (address: string): string => `${address}${isIPv4(address) ? '/32' : '/128'}`;
const routeTo = (address: string): string => `route replace ${single(address)} dev ${bridge}`;

/** Returns commands that delete a route. They add it first, because deleting a missing route would abort the batch. */
const withoutRoute = (route: string): string[] => [`route replace ${route}`, `route delete ${route}`];

/**
 * Marks the pod range as unreachable; each pod's own route overrides this. Packets to unused addresses then fail at
 * once, not after 3 s of neighbor lookups. The Service rules also reset TCP connections to such unreachable addresses.
 */
const unreachableRangeRoutes = ({ range, isV6 }: Gateway): string[] => [
  `route replace unreachable ${range} metric 4294967295`,
  ...withoutRoute(`${range} dev ${bridge} proto kernel metric ${isV6 ? 256 : 0}`),
];

/**
 * Returns a fixed MAC address for the bridge. Without one, the bridge changes its MAC address when a port is added, and
 * packets that pods send to the old address get lost.
 */
function hardwareAddressFor({ address }: Gateway): string {
  const bytes = (parseIp(address) ?? []).slice(-4);
  return ['0a', '58', ...bytes.map((byte) => byte.toString(16).padStart(2, '0'))].join(':');
}

/**
 * The network of one node's pods: a bridge in a network namespace, and a veth pair for each pod.
 *
 *     pod: eth0 10.244.1.5/32 ── k1a2b3… ── kuorum0 10.244.1.1/24 ── routes of the namespace
 *               fd00:…:5/128                        fd00:…:1/64
 */
export class PodNetwork {
  /** the node's network namespace, which is also used by pods with `hostNetwork` */
  readonly namespace: string;
  readonly #ownFolder: string | undefined;
  #addresses: PodAddresses | undefined;
  #gateways: readonly Gateway[] = [];
  #machineRange: string | undefined;
  /** pods get the MTU of their node's eth0 */
  #mtu = '1500';

  private constructor(namespace: string, ownFolder: string | undefined) {
    this.namespace = namespace;
    this.#ownFolder = ownFolder;
  }

  /** Opens the pod network in a separate network namespace, which is bind-mounted in `folder`. */
  static async own(folder: string): Promise<PodNetwork> {
    const network = new PodNetwork(join(folder, 'network'), folder);
    if (!(await hasNamespaces(folder, ['network']))) {
      await removeNamespaces(folder);
      await makeNamespaces(folder, { own: ['network'], sysctls: {} });
    }
    await links(network.namespace, 'link set lo up');
    return network;
  }

  /** Opens the network in this process' namespace. */
  static async current(): Promise<PodNetwork> {
    const network = new PodNetwork(`/proc/${process.pid}/ns/net`, undefined);
    await links(network.namespace, 'link set lo up');
    return network;
  }

  get podCidr(): string | undefined {
    return this.#addresses?.cidr;
  }

  /** The sysctls that this network needs in each pod's network namespace. */
  get podSysctls(): Readonly<Record<string, string>> {
    return {
      ...(this.#gateways.some(({ isV6 }) => isV6) && sysctlsV6),
      ...(this.#machineRange !== undefined && machineSysctls),
    };
  }

  /** `cidr` is one range, or an IPv4 and an IPv6 range joined by a comma. `taken` lists running pods' addresses. */
  async setPodCidr(cidr: string, taken: readonly string[]): Promise<void> {
    if (cidr === '' || cidr === this.podCidr) return;
    const addresses = new PodAddresses(cidr);
    addresses.reserve(taken);
    const routes = await inNetwork(this.namespace, [
      'sh',
      '-c',
      `ip -o link show eth0 2>/dev/null; ${findMachineRoutes} || :`,
    ]).catch(() => '');
    this.#mtu = / mtu (\d+)/.exec(routes)?.[1] ?? this.#mtu;
    this.#machineRange = machineRangeIn(routes);
    const gateways = gatewaysOf(cidr);
    const made = `link add ${bridge} address ${hardwareAddressFor(gateways[0]!)} type bridge`;
    await links(this.namespace, made).catch((error: unknown) => {
      if (!/File exists/.test(String(error))) throw error;
    });
    for (const { isV6 } of gateways) await inNetwork(this.namespace, ['sh', '-ec', isV6 ? routingV6 : routingV4]);
    await links(
      this.namespace,
      ...gateways.map(
        ({ addressWithPrefix, isV6 }) => `address replace ${addressWithPrefix} dev ${bridge}${isV6 ? ' nodad' : ''}`,
      ),
      `link set ${bridge} up`,
      ...taken.map(routeTo),
      ...gateways.flatMap(unreachableRangeRoutes),
    );
    this.#gateways = gateways;
    this.#addresses = addresses;
  }

  /** Connects a pod's network namespace, and returns the pod's addresses: one for each family. */
  async connect(id: string, podNamespace: string): Promise<readonly string[]> {
    const addresses = this.#addresses?.take();
    if (addresses === undefined) {
      throw new Error(this.podCidr ? `no free address in ${this.podCidr}` : 'no pod CIDR is known yet');
    }
    const name = interfaceOf(id);
    try {
      await links(
        this.namespace,
        `link add ${name} mtu ${this.#mtu} type veth peer name eth0 mtu ${this.#mtu} netns "${podNamespace}"`,
        `link set ${name} master ${bridge} up`,
        // for several seconds, the neighbor cache may still map this IP address to the MAC address of an earlier pod
        ...addresses.map((address) => `neighbour flush to ${address} dev ${bridge}`),
        ...addresses.map(routeTo),
        // isolate the bridge port, so that pods cannot bypass NetworkPolicies by using link-local addresses
        ...(this.#gateways.some(({ isV6 }) => isV6) ? [`link set ${name} type bridge_slave isolated on`] : []),
      );
      await links(
        podNamespace,
        'link set lo up',
        ...addresses.map((ip) => `address add ${single(ip)} dev eth0${isIPv4(ip) ? '' : ' nodad'}`),
        'link set eth0 up',
        ...this.#gateways.flatMap(({ address, isV6 }) => [
          `route add ${address} dev eth0${isV6 ? '' : ' scope link'}`,
          `route add default via ${address} dev eth0`,
        ]),
        ...machineRoute(this.#machineRange, [...this.#gateways.map((gateway) => gateway.address), ...addresses]),
      );
    } catch (error) {
      await this.disconnect(id, addresses);
      this.release(addresses);
      throw error;
    }
    return addresses;
  }

  /** Reads the traffic counters of all pods, keyed by interface name. */
  async traffic(): Promise<ReadonlyMap<string, Traffic>> {
    if (this.#ownFolder === undefined) return trafficIn(await readFile('/proc/self/net/dev', 'utf8'));
    const { stdout } = await promisify(execFile)('nsenter', [`--net=${this.namespace}`, 'cat', '/proc/net/dev']);
    return trafficIn(stdout);
  }

  /** Removes the pod's interfaces, if they are there. */
  async disconnect(id: string, addresses: readonly string[]): Promise<void> {
    const routes = addresses.flatMap((address) => withoutRoute(`${single(address)} dev ${bridge}`));
    await links(this.namespace, ...routes, `link delete ${interfaceOf(id)}`).catch((error: unknown) => {
      if (!/Cannot find device/.test(String(error))) throw error;
    });
  }

  /** Lets other pods have these addresses. Call it last, because a retry of `disconnect` would remove their routes. */
  release(addresses: readonly string[]): void {
    this.#addresses?.release(addresses);
  }

  /** Removes the namespace that `own()` created. A network from `current()` is kept for the next start. */
  async remove(): Promise<void> {
    if (this.#ownFolder !== undefined) await removeNamespaces(this.#ownFolder);
  }
}

/** The name of a pod's interface in the node's network. */
export const interfaceOf = (id: string): string => `k${id}`.slice(0, nameBytesMax);
