import { isPodFinished } from '../../api/pods/pod-phase.ts';
import { podRangesOf } from '../../api/pods/pod-ranges.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import { formatIp, isMapped, parseIp, type IpAddress } from '../../api/meta/ip.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { isOfSimulatedRuntime } from '../../api/extensions/simulated-runtime.ts';
import { AddressRanges } from './address-ranges.ts';

/** `unreported` means that no runtime has reported the pod yet */
type RuntimeKind = 'real' | 'simulated' | 'unreported';

const runtimeKindOf = (references: readonly (string | undefined)[]): RuntimeKind => {
  const reported = references.filter((reference) => reference !== undefined && reference !== '');
  if (reported.some((reference) => isOfSimulatedRuntime(reference ?? ''))) return 'simulated';
  return reported.length > 0 ? 'real' : 'unreported';
};

const nodeRuntime = (node: Node | undefined): RuntimeKind =>
  runtimeKindOf([node?.status?.nodeInfo?.containerRuntimeVersion]);

/** Converts an IPv4-mapped IPv6 address to IPv4, because both forms reach the same host. */
const plain = (ip: IpAddress): IpAddress => (isMapped(ip) ? ip.slice(12) : ip);

/** Returns the canonical form of an IP address; undefined for a host name. */
export function canonicalAddress(host: string): string | undefined {
  const ip = parseIp(host.replace(/%.*$/, ''));
  return ip && formatIp(plain(ip));
}

/** Returns the addresses that belong to this pod alone. Pods with hostNetwork and finished pods have none. */
function addressesOf({ spec, status }: Pod): string[] {
  if (spec?.hostNetwork === true || isPodFinished({ status })) return [];
  const all = [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)];
  return [...new Set(all.flatMap((ip) => (ip ? (canonicalAddress(ip) ?? []) : [])))];
}

const podName = ({ metadata }: Pod): string => `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;

const simulatedText = (pod: string): string => `pod ${pod} is simulated: it has no process that could answer`;
const unreportedText = (pod: string): string => `pod ${pod} is not known to run: no container runtime has reported it`;

/**
 * Tracks which pod addresses are real. Simulated pods have fake addresses, and a connection there would leave the
 * machine and reach an unrelated host.
 */
export class ClusterAddresses {
  readonly #nodes = new Map<string, Node>();
  readonly #nodeRanges = new AddressRanges();
  /** the pods with each address */
  readonly #pods = new Map<string, Map<string, Pod>>();
  readonly #podRange = new AddressRanges();

  /** `podCidr` is the range of all pods, if known: one range, or one per family separated by a comma */
  constructor(podCidr = '') {
    for (const cidr of familyItems(podCidr)) this.#podRange.add(cidr, '');
  }

  setNode(node: Node): void {
    const name = node.metadata?.name ?? '';
    const before = this.#nodes.get(name);
    this.#nodes.set(name, node);
    if (before !== undefined && podRangesOf(before).join() === podRangesOf(node).join()) return;
    for (const cidr of before === undefined ? [] : podRangesOf(before)) this.#nodeRanges.remove(cidr, name);
    for (const cidr of podRangesOf(node)) this.#nodeRanges.add(cidr, name);
  }

  removeNode(name: string): void {
    const node = this.#nodes.get(name);
    if (node !== undefined) for (const cidr of podRangesOf(node)) this.#nodeRanges.remove(cidr, name);
    this.#nodes.delete(name);
  }

  clearNodes(): void {
    this.#nodes.clear();
    this.#nodeRanges.clear();
  }

  setPod(pod: Pod, previous?: Pod): void {
    if (previous !== undefined) this.removePod(previous);
    for (const address of addressesOf(pod)) {
      this.#pods.getOrInsertComputed(address, () => new Map()).set(podName(pod), pod);
    }
  }

  removePod(pod: Pod): void {
    for (const address of addressesOf(pod)) {
      const those = this.#pods.get(address);
      those?.delete(podName(pod));
      if (those?.size === 0) this.#pods.delete(address);
    }
  }

  clearPods(): void {
    this.#pods.clear();
  }

  /**
   * Classifies a pod by the runtime in its container ids, because a node can have both simulated and real pods.
   * A pod without container ids gets its node's kind of runtime.
   */
  #podRuntime({ spec, status }: Pod): RuntimeKind {
    const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
    const ofContainers = runtimeKindOf(all.map(({ containerID }) => containerID));
    return ofContainers === 'unreported' ? nodeRuntime(this.#nodes.get(spec?.nodeName ?? '')) : ofContainers;
  }

  /** True if any node runs real containers. Only such nodes have a proxy for Service addresses. */
  get hasRealNode(): boolean {
    return [...this.#nodes.values()].some((node) => nodeRuntime(node) === 'real');
  }

  isSimulated(pod: Pod): boolean {
    return this.#podRuntime(pod) === 'simulated';
  }

  /**
   * Returns the reason why we must not connect to the address; undefined if we may. `isOwn` returns true for this
   * machine's addresses.
   */
  refusalAt(address: string, isOwn: (address: string) => boolean): string | undefined {
    const ip = parseIp(address);
    if (ip === undefined) return undefined;
    const pods = [...(this.#pods.get(address)?.values() ?? [])];
    // pods can share an address if their nodes have the same pod CIDR; allow the address if any of these pods is real
    if (pods.some((pod) => this.#podRuntime(pod) === 'real')) return undefined;
    const simulated = pods.find((pod) => this.isSimulated(pod));
    if (simulated !== undefined) return simulatedText(podName(simulated));
    if (isOwn(address)) return undefined;
    if (pods[0] !== undefined) return unreportedText(podName(pods[0]));
    const owners = this.#nodeRanges.ownersOf(ip);
    const owner = owners.find((name) => nodeRuntime(this.#nodes.get(name)) === 'real') ?? owners[0];
    if (owner !== undefined) return this.#rangeRefusal(address, owner);
    const isOfPods = this.#podRange.ownersOf(ip).length > 0;
    return isOfPods ? `${address} is an address for pods, and no pod is known to have it` : undefined;
  }

  #rangeRefusal(address: string, node: string): string | undefined {
    const reality = nodeRuntime(this.#nodes.get(node));
    if (reality === 'real') return undefined;
    const why = reality === 'simulated' ? 'whose pods are simulated' : 'which has reported no container runtime';
    return `${address} is an address of node ${node}, ${why}`;
  }

  /** Like `refusalAt`, but checks the pod instead of its address, so it also works for pods with hostNetwork. */
  refusalOfPod(pod: Pod): string | undefined {
    return this.isSimulated(pod) ? simulatedText(podName(pod)) : undefined;
  }
}
