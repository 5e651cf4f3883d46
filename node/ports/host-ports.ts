import type { Node, Pod, Service } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { createEventRecorder, type EventRecorder } from '../../client/events.ts';
import { InformerFactory } from '../../client/informer.ts';
import { nodes as nodesRef, pods as podsRef, services as servicesRef } from '../../client/resources.ts';
import type { Informer, KubeClient, ResourceRef } from '../../client/types.ts';
import { SyncLoop } from '../proxy/sync-loop.ts';
import { planBalancerPorts } from './plan-balancer-ports.ts';
import { nodePortAddressesOf, planHostPorts, portsOfNodes, type PortWarning } from './plan-host-ports.ts';
import { hostPortsOf, onlyHostPorts, planPodPorts } from './plan-pod-ports.ts';
import { ownerOfNodes, PortRequests } from './port-requests.ts';

/** The delay before we retry a port that another program has bound. */
const retryMs = 10_000;

export interface HostPortsOptions {
  /** needs permission to read nodes and pods, and to write events */
  readonly client: KubeClient;
  /** watches all Services. The caller starts and stops it */
  readonly services: Informer<Service>;
  /** the unix socket of the balancer, which opens the ports on this machine */
  readonly socket: string;
  /**
   * returns true if this class must also open the ports of LoadBalancer Services. The controllers usually do that, but
   * they may run on another machine
   */
  readonly opensBalancers?: () => boolean;
  readonly log: Log;
}

const onlyAddresses = ({ metadata, status }: Node): Node => {
  const { name, uid, resourceVersion } = metadata ?? {};
  return { metadata: { name, uid, resourceVersion }, status: { addresses: status?.addresses ?? [] } };
};

const idOf = ({ object, message }: PortWarning): string => `${object.metadata?.uid} ${message}`;

/**
 * Makes NodePorts and pods' host ports reachable from this machine: at 127.0.0.1, and at each node's own loopback
 * address (its ExternalIP).
 */
export class HostPorts {
  readonly #options: HostPortsOptions;
  readonly #requests: PortRequests;
  readonly #events: EventRecorder;
  readonly #loop: SyncLoop;
  readonly #factory: InformerFactory;
  readonly #nodes: Informer<Node>;
  readonly #pods: Informer<Pod>;
  #warned: ReadonlySet<string> = new Set();
  #balancerOwners: readonly string[] = [];
  #cancelRetry = (): void => {};
  #isStopped = false;

  constructor(options: HostPortsOptions) {
    const { client, services, socket, log } = options;
    this.#options = options;
    this.#events = createEventRecorder({ client, component: 'kuorum-host-ports', log });
    this.#requests = new PortRequests(socket, () => this.#wake());
    this.#factory = new InformerFactory(client, { log });
    this.#nodes = this.#factory.informer(nodesRef, { transform: onlyAddresses });
    this.#pods = this.#factory.informer(podsRef, { fieldSelector: 'status.phase=Running', transform: onlyHostPorts });
    this.#loop = new SyncLoop({
      ready: async () => void (await Promise.all([services.synced(), this.#factory.synced()])),
      sync: () => this.#sync(),
      texts: {
        fails: 'cannot open the ports of new Services on this machine',
        works: 'opening the ports of Services works again',
      },
      log,
    });
    const wake = (): void => this.#wake();
    services.addHandlers({ added: wake, updated: wake, deleted: wake });
    const addressesText = (node: Node): string => JSON.stringify(nodePortAddressesOf(node));
    this.#nodes.addHandlers({
      added: wake,
      updated: (before, after) => void (addressesText(before) !== addressesText(after) && wake()),
      deleted: wake,
    });
    const wakeFor = (pod: Pod): void => void (hostPortsOf(pod).length > 0 && wake());
    this.#pods.addHandlers({ added: wakeFor, updated: wakeFor, deleted: wakeFor });
    this.#factory.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelRetry();
    this.#requests.close(); // ends a pending request, which would block `#loop.stop()`
    await Promise.all([this.#loop.stop(), this.#factory.stop()]);
    this.#requests.close();
    await this.#events.stop();
  }

  #wake(): void {
    if (!this.#isStopped) this.#loop.wake();
  }

  async #sync(): Promise<void> {
    this.#cancelRetry();
    const services = this.#options.services.lister.list();
    const { listen } = planHostPorts(services, {});
    const refused = await this.#requests.ask(listen);
    const nodeAddresses = this.#nodes.lister.list().flatMap((node) => nodePortAddressesOf(node) ?? []);
    const refusedAtNodes = await this.#requests.ask(portsOfNodes(listen, nodeAddresses), ownerOfNodes);
    const pods = this.#pods.lister.list();
    const { atLocalhost, atNodes } = planPodPorts(pods, nodeAddresses);
    const refusedPods = await this.#requests.ask(atLocalhost, 'pods');
    const refusedPodsAtNodes = await this.#requests.ask(atNodes, 'pods at nodes');
    const balancers = planBalancerPorts(this.#options.opensBalancers?.() === true ? services : []);
    const refusals = [refused, refusedAtNodes, refusedPods, refusedPodsAtNodes];
    for (const owner of new Set([...this.#balancerOwners, ...balancers.keys()])) {
      refusals.push(await this.#requests.ask(balancers.get(owner) ?? [], owner));
    }
    this.#balancerOwners = [...balancers.keys()];
    const codes = refusals.flatMap((each) => Object.values(each));
    if (codes.includes('EADDRINUSE')) this.#cancelRetry = systemClock.after(retryMs, () => this.#wake());
    const ofServices = planHostPorts(services, refused, refusedAtNodes).warnings;
    const ofPods = planPodPorts(pods, nodeAddresses, refusedPods, refusedPodsAtNodes).warnings;
    this.#warn(servicesRef, ofServices);
    this.#warn(podsRef, ofPods);
    this.#warned = new Set([...ofServices, ...ofPods].map(idOf));
  }

  #warn(resource: ResourceRef, warnings: readonly PortWarning[]): void {
    for (const warning of warnings) {
      if (this.#warned.has(idOf(warning))) continue;
      this.#events.event(resource, warning.object, 'Warning', warning.reason, warning.message);
    }
  }
}
