/** Installs kernel rules that redirect connections to a Service's address to one of its endpoints. */
import { serviceNameLabel } from '../../api/meta/annotations.ts';
import type { Node, Service } from '../../api/types/core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import type { Log } from '../../base/log.ts';
import { InformerFactory } from '../../client/informer.ts';
import { endpointSlices, nodes, services } from '../../client/resources.ts';
import { keyOf, type Informer, type KubeClient } from '../../client/types.ts';
import { localAddresses, type Family } from './endpoint-places.ts';
import { HealthServers, healthPortOf, type ServiceHealth } from './health-servers.ts';
import { ipsOf, isSimulatedOn, nodeFacts, zoneOf } from './known-nodes.ts';
import { chooseBackend, type ProxyMode } from './choose-backend.ts';
import type { ServiceBackend, ServiceState } from './kernel-services.ts';
import type { RunNft } from './nftables/nft.ts';
import type { ProxyMetrics } from './proxy-metrics.ts';
import { SyncLoop } from './sync-loop.ts';
import type { ProxyView } from './nftables/service-rules.ts';

export interface ServiceProxyOptions {
  readonly client: KubeClient;
  readonly nodeName: string;
  /** the cluster's pod CIDRs. If empty, all traffic counts as coming from inside the cluster */
  readonly podCidrs: readonly string[];
  /** the CIDRs of this node's pods, if known. By default `podCidrs`, as with kube-proxy's --cluster-cidr */
  readonly localPodCidrs?: readonly string[];
  /** IPv4 and IPv6 by default */
  readonly families?: readonly Family[];
  readonly nodePortAddresses?: readonly string[];
  /**
   * the loopback range at which the host reaches Services, such as `127.25.43.0/24`. The rules make these addresses
   * work for pods too. The userspace forwarder ignores this option
   */
  readonly machineRange?: string;
  /** cluster IPs that another server, such as the built-in nameserver, serves while their Service has no endpoints */
  readonly answeredElsewhere?: readonly string[];
  readonly log: Log;
  /** by default, the best mode whose tools are installed */
  readonly mode?: ProxyMode | undefined;
  /** true to masquerade traffic from pods as well, so that all responses return through this node */
  readonly masqueradesAll?: boolean | undefined;
  readonly metrics?: ProxyMetrics | undefined;
  /** applies nftables rules; by default it runs `nft` in this process' network namespace */
  readonly run?: RunNft;
}

export interface ServiceProxy {
  /** resolves when the first rules are in effect */
  readonly started: Promise<void>;
  /** Resolves when no Service routes new connections to this pod address any more, or after a time limit. */
  untilUnused(address: string): Promise<void>;
  /** Stops the proxy. Its rules stay in the kernel, so that Services stay reachable. */
  stop(): Promise<void>;
}

/** A label selector that skips headless Services, whose clients choose a pod themselves. */
const notHeadless = '!service.kubernetes.io/headless';
const bySlice = 'service';
const byAddress = 'address';
const unusedWithinMs = 5000;
const checkMs = 50;
/** An extra delay after this node has stopped using an address, so that the proxies of other nodes catch up. */
const otherNodesDelayMs = 200;

class Proxy implements ServiceProxy {
  readonly #options: ServiceProxyOptions;
  readonly #factory: InformerFactory;
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #nodes: Informer<Node>;
  readonly #backend: ServiceBackend;
  readonly #health: HealthServers;
  readonly #dirty = new Set<string>();
  readonly #loop: SyncLoop;
  #isWriting = false;
  #hasSynced = false;

  constructor(options: ServiceProxyOptions) {
    this.#options = options;
    const { client, log, families = ['IPv4', 'IPv6'] } = options;
    this.#backend = chooseBackend({ ...options, families });
    this.#health = new HealthServers(log);
    this.#factory = new InformerFactory(client, { log });
    this.#services = this.#factory.informer(services);
    this.#slices = this.#factory.informer(endpointSlices, { labelSelector: notHeadless });
    this.#nodes = this.#factory.informer(nodes);
    this.#slices.addIndex(bySlice, (slice) => [serviceOf(slice)]);
    this.#slices.addIndex(byAddress, ({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses));
    this.#loop = new SyncLoop({
      ready: () => this.#factory.synced(),
      sync: () => this.#sync(),
      texts: { fails: 'Services do not answer', works: 'Services answer again' },
      log,
    });
  }

  get started(): Promise<void> {
    return this.#loop.started;
  }

  start(): void {
    const touch = (key: string): void => {
      this.#dirty.add(key);
      this.#loop.wake();
    };
    const all = (): void => this.#services.lister.list().forEach((service) => touch(keyOf(service)));
    const each = <T>(act: (object: T) => void) => ({
      added: act,
      updated: (before: T, after: T) => [before, after].forEach(act), // a slice can move to another Service
      deleted: act,
    });
    this.#services.addHandlers(each((service) => touch(keyOf(service))));
    this.#slices.addHandlers(each((slice) => touch(serviceOf(slice))));
    const { metrics } = this.#options;
    if (metrics !== undefined) {
      // skip the slices of the initial list, which changed long ago
      const note = (slice: EndpointSlice): void => void (this.#hasSynced && metrics.changed(slice));
      this.#slices.addHandlers({ added: note, updated: (_before, after) => note(after) });
    }
    this.#nodes.addHandlers({
      added: all,
      updated: (before, after) => nodeFacts(before) !== nodeFacts(after) && all(),
      deleted: all,
    });
    this.#factory.start();
    this.#loop.wake();
  }

  async untilUnused(address: string): Promise<void> {
    const slices = (): EndpointSlice[] => this.#slices.lister.byIndex(byAddress, address);
    if (slices().length === 0) return;
    const isWanted = ({ addresses, conditions }: Endpoint): boolean =>
      addresses.includes(address) && conditions?.ready !== false && conditions?.terminating !== true;
    const isUsed = (): boolean =>
      this.#isWriting || this.#dirty.size > 0 || slices().some(({ endpoints }) => endpoints?.some(isWanted));
    await pollUntil(() => !isUsed(), unusedWithinMs, checkMs);
    await sleep(otherNodesDelayMs);
  }

  async #sync(): Promise<void> {
    const keys = [...this.#dirty];
    this.#dirty.clear();
    const view = this.#view();
    this.#health.set(this.#healthOf(view));
    this.#isWriting = true;
    const beginMs = systemClock.monotonicMs();
    try {
      await this.#backend.write(keys, this.#state(view));
      this.#hasSynced = true;
      this.#options.metrics?.synced(systemClock.monotonicMs() - beginMs, systemClock.nowMs());
    } catch (error) {
      for (const key of keys) this.#dirty.add(key);
      throw error;
    } finally {
      this.#isWriting = false;
    }
  }

  #state(view: ProxyView): ServiceState {
    return {
      view,
      services: this.#services.lister.list(),
      service: (key) => {
        const [namespace, name = ''] = key.split('/');
        return this.#services.lister.get(name, namespace);
      },
      slicesOf: (service) => this.#slices.lister.byIndex(bySlice, keyOf(service)),
    };
  }

  #healthOf(view: ProxyView): Map<number, ServiceHealth> {
    const all = new Map<number, ServiceHealth>();
    for (const service of this.#services.lister.list()) {
      const port = healthPortOf(service);
      if (port === undefined) continue;
      const { namespace = '', name = '' } = service.metadata ?? {};
      const slices = this.#slices.lister.byIndex(bySlice, keyOf(service));
      all.set(port, { namespace, name, localEndpoints: localAddresses(slices, view).size });
    }
    return all;
  }

  #view(): ProxyView {
    const { nodeName, podCidrs, localPodCidrs = podCidrs, machineRange, answeredElsewhere } = this.#options;
    const nodeOf = (name: string | undefined): Node | undefined => this.#nodes.lister.get(name ?? '');
    return {
      nodeName,
      podCidrs: localPodCidrs,
      machineRange,
      answeredElsewhere,
      nodeIps: ipsOf(nodeOf(nodeName)),
      allNodeIps: () => this.#nodes.lister.list().flatMap(ipsOf),
      zone: zoneOf(nodeOf(nodeName)),
      isSimulated: (endpoint: Endpoint) => isSimulatedOn(nodeOf(endpoint.nodeName), endpoint),
    };
  }

  async stop(): Promise<void> {
    await Promise.all([this.#loop.stop(), this.#factory.stop()]);
    await this.#backend.stop();
    this.#health.stop();
  }
}

const serviceOf = ({ metadata }: EndpointSlice): string =>
  `${metadata?.namespace ?? ''}/${metadata?.labels?.[serviceNameLabel] ?? ''}`;

export function startServiceProxy(options: ServiceProxyOptions): ServiceProxy {
  const proxy = new Proxy(options);
  proxy.start();
  return proxy;
}
