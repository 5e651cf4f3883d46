import type { ObjectReference, Service } from '../api/types/core-v1.ts';
import type { Endpoint } from '../api/types/discovery-v1.ts';
import type { Storage } from './storage/storage.ts';
import type { KubeObject } from '../api/meta/kube-object.ts';
import type { ServiceRanges } from './registry/service-addresses/service-ranges.ts';
import { node } from '../api/kinds/core/node.ts';
import { pod as podKind } from '../api/kinds/core/pod.ts';
import { service as serviceKind } from '../api/kinds/core/service.ts';
import { endpointSlice } from '../api/kinds/discovery/endpoint-slice.ts';
import type { ResourceEntry } from './registry/resource-entry.ts';
import { slicesOf } from './egress/service-endpoints.ts';
import { CacheFollower } from './storage/cache-follower.ts';
import { canonicalAddress, ClusterAddresses } from './egress/cluster-addresses.ts';
import { DialRefused, type KnownAddresses } from './egress/egress.ts';

/** How long to wait for the watch caches to sync. This timeout expires only if the store does not respond. */
const readyTimeoutMs = 10_000;

export interface CachedAddressesOptions {
  readonly storages: { of(entry: ResourceEntry): Storage };
  readonly serviceRanges: ServiceRanges;
  /** the cluster's pod CIDR, if it is known */
  readonly podCidr?: string | undefined;
}

/**
 * Looks up the IP addresses of nodes, pods and Services in this server's watch caches. It indexes nodes and pods only
 * after the first call of `ready`.
 */
export class CachedAddresses implements KnownAddresses {
  readonly #options: CachedAddressesOptions;
  readonly #addresses: ClusterAddresses;
  readonly #followers: readonly CacheFollower[];
  #wasReady = false;

  constructor(options: CachedAddressesOptions) {
    this.#options = options;
    const addresses = new ClusterAddresses(options.podCidr);
    this.#addresses = addresses;
    this.#followers = [
      new CacheFollower(options.storages.of(node).store.cache, {
        set: (node) => addresses.setNode(node),
        remove: ({ metadata }) => addresses.removeNode(metadata?.name ?? ''),
        clear: () => addresses.clearNodes(),
      }),
      new CacheFollower(options.storages.of(podKind).store.cache, {
        set: (pod, previous) => addresses.setPod(pod, previous),
        remove: (pod) => addresses.removePod(pod),
        clear: () => addresses.clearPods(),
      }),
    ];
  }

  async ready(): Promise<void> {
    if (!this.#wasReady) {
      const caches = [node, podKind, serviceKind, endpointSlice].map(
        (entry) => this.#options.storages.of(entry).store.cache,
      );
      const filled = await Promise.all(caches.map((cache) => cache.waitFor(0, readyTimeoutMs)));
      if (filled.includes(false)) throw new DialRefused('cannot check the address, because the store does not respond');
      this.#wasReady = true;
    }
    for (const follower of this.#followers) follower.follow();
  }

  refusalAt(address: string, isOwn: (address: string) => boolean): string | undefined {
    const refusal = this.#addresses.refusalAt(address, isOwn);
    if (refusal !== undefined || !this.#options.serviceRanges.contains(address) || isOwn(address)) return refusal;
    return this.#refusalOfService(address, isOwn);
  }

  /**
   * Returns why we must not connect to a Service's cluster IP; undefined if we may. All its endpoints must be allowed,
   * because a node's proxy may route the connection to any of them.
   */
  #refusalOfService(address: string, isOwn: (address: string) => boolean): string | undefined {
    const service = this.#objects(serviceKind).find((each) => (each as Service).spec?.clusterIPs?.includes(address));
    if (service === undefined) return `${address} is in the Service range, but no Service has it`;
    const { namespace = '', name = '' } = service.metadata ?? {};
    const slices = slicesOf(this.#objects(endpointSlice, namespace), name);
    const endpoints = slices.flatMap((slice) => slice.endpoints ?? []);
    if (endpoints.length === 0) return `service ${namespace}/${name} has no endpoints`;
    for (const endpoint of endpoints) {
      const refusal = this.#refusalOfEndpoint(endpoint, namespace, isOwn);
      if (refusal !== undefined) return refusal;
    }
    if (this.#addresses.hasRealNode) return undefined;
    return `nothing routes to service ${namespace}/${name} at ${address}: all nodes are simulated`;
  }

  async refusalOfEndpoint(
    endpoint: Endpoint,
    namespace: string,
    isOwn: (address: string) => boolean,
  ): Promise<string | undefined> {
    const { addresses, targetRef } = endpoint;
    const refusal = this.#refusalOfEndpoint(endpoint, namespace, isOwn);
    if (refusal !== undefined || targetRef?.kind !== 'Pod' || isOwn(addresses[0] ?? '')) return refusal;
    const key = this.#podKey(targetRef, namespace);
    const { store } = this.#options.storages.of(podKind);
    // the cache may lack a very new pod
    const isThere = store.cache.get(key) !== undefined || (await store.read(key)) !== undefined;
    return isThere ? undefined : `pod ${targetRef.namespace ?? namespace}/${targetRef.name ?? ''} is gone`;
  }

  #podKey({ namespace, name = '' }: ObjectReference, own: string): string {
    return `${this.#options.storages.of(podKind).prefix}${namespace ?? own}/${name}`;
  }

  #refusalOfEndpoint(
    { addresses, targetRef }: Endpoint,
    namespace: string,
    isOwn: (address: string) => boolean,
  ): string | undefined {
    const { cache } = this.#options.storages.of(podKind).store;
    const pod = targetRef?.kind === 'Pod' ? cache.get(this.#podKey(targetRef, namespace)) : undefined;
    const refusal = pod && this.#addresses.refusalOfPod(pod.object);
    return refusal ?? this.#addresses.refusalAt(canonicalAddress(addresses[0] ?? '') ?? '', isOwn);
  }

  #objects(entry: ResourceEntry, namespace = ''): KubeObject[] {
    const { prefix, store } = this.#options.storages.of(entry);
    return [...store.cache.range(namespace === '' ? prefix : `${prefix}${namespace}/`)].map(({ object }) => object);
  }
}
