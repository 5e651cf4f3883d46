import { readFileSync } from 'node:fs';
import { familyItems } from '../../base/net/ip-block.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { ownCgroups } from './cgroup-scripts.ts';
import { serve, withArguments } from './init-process.ts';
import { single, turnOnIpv6 } from './ipv6.ts';
import { isBelow, outermost } from './machine-mounts.ts';

export interface NodeNamespaces {
  readonly name: string;
  /** the name of the cluster's cgroups */
  readonly cgroup: string;
  /** the working folder of the node's init process */
  readonly folder: string;
  /** the folder that holds the node's private /var/lib/kubelet, /tmp and so on; see `ownFolders` */
  readonly files: string;
  /** folders of this machine that the node sees unchanged */
  readonly kept: readonly string[];
  /** the node's addresses, one for each IP family */
  readonly addresses: readonly string[];
  /** one CIDR for each IP family, separated by a comma */
  readonly podCidr: string;
  /** the part of `podCidr` for simulated pods */
  readonly simulatedPodCidr: string;
  /**
   * a loopback range, such as `127.25.43.0/24`, through which Services are reached, both from the host and from inside
   * the node. If absent, all of 127.0.0.0/8 stays local to the node
   */
  readonly machineRange?: string;
  readonly nameserver: string;
  readonly mtu?: number | undefined;
}

/** Folders that are private to each node. Each maps to the subfolder of `files` that is mounted in its place. */
export const ownFolders: Readonly<Record<string, string>> = {
  '/var/lib/kubelet': 'kubelet',
  '/var/log': 'log',
  '/etc/cni': 'cni-config',
  '/opt/cni': 'cni-plugins',
  '/tmp': 'tmp',
  '/run': 'run',
};

/** The container runtime's state, as the node sees it. A node that has lost this folder cannot run pods. */
export const runtimeFolder = '/var/lib/kubelet/oci';

/**
 * Turns off ICMP rate limiting, so that clients learn at once that an address is unused.
 * By default, the kernel sends each client only one error a second.
 */
export const disableIcmpRateLimit = 'echo 0 >/proc/sys/net/ipv4/icmp_ratelimit || :';

/** Returns the gateway's address at the outer end of a node's link. It is link-local, so all nodes can share it. */
const gatewayFor = (address: string): string => (address.includes(':') ? 'fe80::1' : '169.254.1.1');

const linkNode = readFileSync(new URL('./link-node.sh', import.meta.url), 'utf8');
const prepareNode = readFileSync(new URL('./prepare-node.sh', import.meta.url), 'utf8');

/**
 * Returns the `ip` commands for the node's veth link: `inside` sets up the node's end, and `outside` routes from the
 * outer network namespace to the node and its pods.
 */
function linksOf({ name, addresses, podCidr, simulatedPodCidr, machineRange }: NodeNamespaces): {
  outside: string[];
  inside: string[];
} {
  const ranges = familyItems(podCidr);
  const simulated = familyItems(simulatedPodCidr);
  return {
    outside: addresses.flatMap((address, i) => [
      `address add ${single(gatewayFor(address))} dev ${name}`,
      `route add ${address} dev ${name}`,
      `route add ${ranges[i]} via ${address} dev ${name}`,
    ]),
    inside: addresses.flatMap((address, i) => [
      `address add ${single(address)} dev eth0`,
      `route add ${gatewayFor(address)} dev eth0${address.includes(':') ? '' : ' scope link'}`,
      `route add default via ${gatewayFor(address)} dev eth0 src ${address}`,
      // refuse packets to simulated pods, which would otherwise loop between the node and its gateway
      `route add unreachable ${simulated[i]} metric 4294967295`,
      // route `machineRange` through eth0, because the Service rules do not see packets that leave through loopback
      ...(machineRange !== undefined && !address.includes(':')
        ? [`route add ${machineRange} via ${gatewayFor(address)} dev eth0 src ${address} table local`]
        : []),
    ]),
  };
}

/**
 * Returns the script that creates a node. The script runs in the outer namespaces, outside all nodes.
 *
 *     outer: node-1 169.254.1.1 ──────── eth0 10.95.0.2 :node-1
 */
export function nodeScript(node: NodeNamespaces): string {
  const { name, folder, addresses, mtu = 1500 } = node;
  const { outside, inside } = linksOf(node);
  return withArguments(linkNode, [
    name,
    folder,
    `${mtu}`,
    addresses.some((address) => address.includes(':')) ? turnOnIpv6 : ':',
    [`link set ${name} up`, ...outside].join('\n'),
    ['link set lo up', 'link set eth0 up', ...inside].join('\n'),
  ]);
}

/** Returns the script of a node's init process. */
export function nodeInitScript({ name, cgroup, folder, files, kept, nameserver }: NodeNamespaces): string {
  const folders = Object.entries(ownFolders).map((pair) => pair.join(':'));
  const covered = Object.keys(ownFolders).flatMap((path) => outermost(kept.filter((each) => isBelow(each, path))));
  return [
    withArguments(prepareNode, [name, files, nameserver, folders.join(' '), ...covered]),
    disableIcmpRateLimit,
    `cd ${shellQuote(folder)}`,
    'set +e',
    // log collectors expect the pods' logs in /var/log/pods
    'mkdir -p /var/lib/kubelet/logs/pods /var/log/pods && mount --bind /var/lib/kubelet/logs/pods /var/log/pods',
    ownCgroups(cgroup, name), // this moves a mount, so it must come before `--make-rshared`
    // each mount gets its own peer group, so a container's mounts (mountPropagation: Bidirectional) propagate only to
    // its node
    'mount --make-rshared /',
    serve,
  ].join('\n');
}
