import { nodePortOutOfRange, nodePortTaken } from '../../../api/kinds/core/service-allocation-errors.ts';
import { needsHealthCheck } from '../../../api/kinds/core/service-validation.ts';
import { allocatesNodePorts } from '../../../api/kinds/core/service.ts';
import { newInternalError, newInvalid } from '../../../api/meta/status.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { systemRandom, type Random } from '../../../base/random.ts';
import { prefixEnd, type EtcdClient } from '../../storage/etcd-client.ts';
import type { ReservedKeys } from '../../storage/resource-store.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';

const serviceKind = { group: '', kind: 'Service' };
const nodePortsDefault = { first: 30_000, last: 32_767 };
/** How many random ports to try before scanning the whole range for a free one. */
const randomPicksMax = 64;
/** etcd limits the compares (guards) per transaction. Above this many new ports, one range guard covers them all. */
const portGuardsMax = 32;

export interface NodePortsOptions {
  readonly client: EtcdClient;
  /** `/registry/` */
  readonly prefix: string;
  /** the inclusive range of node ports */
  readonly nodePorts?: { readonly first: number; readonly last: number };
  /** the watch cache of Services */
  readonly services: WatchCache;
  readonly random?: Random;
}

/** The node ports in use at one revision of the store. */
interface TakenPorts {
  readonly ports: ReadonlySet<number>;
  readonly revision: number;
}

export const nodePortsOf = (service: Service | undefined): number[] => {
  const { ports = [], healthCheckNodePort = 0 } = service?.spec ?? {};
  return [...new Set([...ports.map((port) => port.nodePort ?? 0), healthCheckNodePort].filter((port) => port > 0))];
};

/** Returns the range of the keys that reserve node ports. Each consists of `key` and a port. */
export function nodePortKeys(prefix: string): { key: string; rangeEnd: string } {
  const key = `${prefix}servicenodeports/`;
  return { key, rangeEnd: prefixEnd(key) };
}

function portsOnlyIn(service: Service | undefined, other: Service | undefined): number[] {
  const known = new Set(nodePortsOf(other));
  return nodePortsOf(service).filter((port) => !known.has(port));
}

/** Allocates the node ports of Services, including the ports for health checks. */
export class NodePorts {
  readonly #options: NodePortsOptions;
  readonly #random: Random;
  readonly #nodePorts: { readonly first: number; readonly last: number };

  constructor(options: NodePortsOptions) {
    this.#options = options;
    this.#nodePorts = options.nodePorts ?? nodePortsDefault;
    this.#random = options.random ?? systemRandom;
  }

  /** Fills in the Service's missing ports. The result reserves its new ports, and releases those that it has lost. */
  async reserve(service: Service, before: Service | undefined): Promise<ReservedKeys> {
    const taken = await this.#takenPorts(service, before);
    const chosen = this.#settleNodePorts(service, before, taken.ports);
    this.#settleHealthCheck(service, before, new Set([...taken.ports, ...chosen]));
    const { name = '', namespace = '' } = service.metadata ?? {};
    const value = Buffer.from(JSON.stringify({ service: `${namespace}/${name}` }));
    const added = portsOnlyIn(service, before).map((port) => this.#portKey(port));
    const operations = [
      ...added.map((key) => ({ put: { key, value } })),
      ...portsOnlyIn(before, service).map((port) => ({ delete: { key: this.#portKey(port) } })),
    ];
    return added.length > portGuardsMax
      ? { rangeGuard: { ...nodePortKeys(this.#options.prefix), revision: taken.revision }, operations }
      : { guards: added.map((key) => ({ key, modRevision: 0 })), operations };
  }

  keysOf(service: Service): string[] {
    return nodePortsOf(service).map((port) => this.#portKey(port));
  }

  #portKey(port: number): string {
    return `${nodePortKeys(this.#options.prefix).key}${port}`;
  }

  /** Returns the node ports in use. Skips the read from the store if the Service needs no new port. */
  async #takenPorts(service: Service, before: Service | undefined): Promise<TakenPorts> {
    const own = new Set(nodePortsOf(before));
    const needsMore =
      nodePortsOf(service).some((port) => !own.has(port)) ||
      (allocatesNodePorts(service) && (service.spec?.ports ?? []).some(({ nodePort }) => !nodePort)) ||
      (needsHealthCheck(service.spec) && !needsHealthCheck(before?.spec));
    if (!needsMore) return { ports: own, revision: 0 };
    const range = nodePortKeys(this.#options.prefix);
    const { kvs, revision } = await this.#options.client.range({ ...range, keysOnly: true });
    const reserved = new Set(kvs.map(({ key }) => Number(key.slice(range.key.length))));
    return { ports: new Set([...reserved, ...(await this.#unreservedPorts(reserved))]), revision };
  }

  /** Returns the node ports of Services that kube-apiserver wrote. It creates no keys for them. */
  async #unreservedPorts(reserved: ReadonlySet<number>): Promise<number[]> {
    const { client, services } = this.#options;
    const { prefix } = services;
    const owners = [...services.range(prefix)].filter(({ object }) =>
      nodePortsOf(object).some((port) => !reserved.has(port)),
    );
    if (owners.length === 0) return [];
    // the cache may still show a Service that has just released its ports
    const { kvs } = await client.range({ key: prefix, rangeEnd: prefixEnd(prefix), keysOnly: true });
    const revisions = new Map(kvs.map(({ key, modRevision }) => [key, modRevision]));
    return owners.flatMap(({ key, modRevision, object }) =>
      revisions.get(key) === modRevision ? nodePortsOf(object) : [],
    );
  }

  /** Checks the requested node ports and allocates the missing ones. Returns all node ports in `spec.ports`. */
  #settleNodePorts(service: Service, before: Service | undefined, taken: ReadonlySet<number>): Set<number> {
    const ports = service.spec?.ports ?? [];
    // `own` omits the Service's health check port, so `spec.ports` cannot reuse that port
    const own = new Set(before?.spec?.ports?.map(({ nodePort }) => nodePort));
    if (!allocatesNodePorts(service)) {
      // A LoadBalancer Service keeps the node ports that it sets explicitly. Other types lose all node ports.
      const isLoadBalancer = service.spec?.type === 'LoadBalancer';
      if (!isLoadBalancer) for (const port of ports) delete port.nodePort;
      if (!isLoadBalancer) return new Set();
    }
    const chosen = new Set<number>();
    for (const [index, port] of ports.entries()) {
      if (!port.nodePort) continue;
      chosen.add(port.nodePort);
      if (own.has(port.nodePort)) continue;
      const refuse = (error: ReturnType<typeof nodePortTaken>): Error =>
        newInvalid(serviceKind, service.metadata?.name ?? '', [error]);
      const { first, last } = this.#nodePorts;
      if (port.nodePort < first || port.nodePort > last) {
        throw refuse(nodePortOutOfRange(index, port.nodePort, `${first}-${last}`));
      }
      // in a new Service, only entries with the same port number may share a node port
      const isShared = !before && ports.find(({ nodePort }) => nodePort === port.nodePort)?.port !== port.port;
      if (isShared || taken.has(port.nodePort)) throw refuse(nodePortTaken(index, port.nodePort));
    }
    if (!allocatesNodePorts(service)) return chosen;
    const used = new Set([...taken, ...chosen]);
    for (const port of ports) {
      if (port.nodePort) continue;
      // in a new Service, entries with the same port number but different protocols share a node port
      const twin = before ? undefined : ports.find((each) => each.port === port.port && each.nodePort);
      port.nodePort = twin?.nodePort ?? this.#freePort(used);
      used.add(port.nodePort);
      chosen.add(port.nodePort);
    }
    return chosen;
  }

  /** Chooses the port at which load balancers ask whether a node has pods of the Service. */
  #settleHealthCheck(service: Service, before: Service | undefined, used: ReadonlySet<number>): void {
    const { spec } = service;
    if (spec === undefined || !needsHealthCheck(service.spec) || needsHealthCheck(before?.spec)) return;
    const wanted = spec.healthCheckNodePort ?? 0;
    if (wanted === 0) {
      spec.healthCheckNodePort = this.#freePort(used);
      return;
    }
    const { first, last } = this.#nodePorts;
    const isTaken = used.has(wanted);
    if (wanted >= first && wanted <= last && !isTaken) return;
    const why = isTaken
      ? 'provided port is already allocated'
      : `provided port is not in the valid range. The range of valid ports is ${first}-${last}`;
    throw newInternalError(`failed to allocate requested HealthCheck NodePort ${wanted}: ${why}`);
  }

  #freePort(used: ReadonlySet<number>): number {
    const { first, last } = this.#nodePorts;
    const count = last - first + 1;
    // as in Kubernetes, the lowest ports are used last, to keep them free for Services that request a specific port
    const reserved = count <= 16 ? 0 : Math.min(128, Math.max(16, Math.floor(count / 32)));
    for (let i = 0; i < randomPicksMax; i++) {
      const port = first + reserved + this.#random.below(count - reserved);
      if (!used.has(port)) return port;
    }
    for (let port = last; port >= first; port--) if (!used.has(port)) return port;
    throw newInternalError('failed to allocate a nodePort: range is full');
  }
}
