import { systemRandom, type Random } from '../../../base/random.ts';
import { newInternalError, newInvalid } from '../../../api/meta/status.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import {
  clusterIpOutOfRange,
  clusterIpTaken,
  nodePortOutOfRange,
  nodePortTaken,
} from '../../../api/kinds/core/service-allocation-errors.ts';
import { allocatesNodePorts } from '../../../api/kinds/core/service.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { IpFamily } from '../../../base/net/ip-block.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import { prefixEnd, type EtcdClient, type Guard, type Operation } from '../../storage/etcd-client.ts';
import type { ReservedKeys } from '../../storage/resource-store.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';
import type { Allocator } from '../resource-entry.ts';
import { addressOf, canonical, clusterIpsOf } from './address-object.ts';
import { settleIpFamilies } from './ip-families.ts';
import type { ServiceRange, ServiceRanges } from './service-ranges.ts';

const serviceKind = { group: '', kind: 'Service' };
const nodePortsDefault = { first: 30_000, last: 32_767 };
/** How many random IPs or ports to try before scanning the whole range for a free one. */
const randomPicksMax = 64;
/** etcd limits the compares (guards) per transaction. Above this many new ports, one range guard covers them all. */
const portGuardsMax = 32;

export interface ServiceAddressesOptions {
  readonly client: EtcdClient;
  /** `/registry/` */
  readonly prefix: string;
  readonly ranges: ServiceRanges;
  /** the inclusive range of node ports */
  readonly nodePorts?: { readonly first: number; readonly last: number };
  /** the watch cache of Services, used to pick addresses that are probably free */
  readonly services: WatchCache;
  readonly random?: Random;
}

/** The node ports in use at one revision of the store. */
interface TakenPorts {
  readonly ports: ReadonlySet<number>;
  readonly revision: number;
}

const nodePortsOf = (service: Service | undefined): number[] => {
  const { ports = [], healthCheckNodePort = 0 } = service?.spec ?? {};
  return [...new Set([...ports.map((port) => port.nodePort ?? 0), healthCheckNodePort].filter((port) => port > 0))];
};

function onlyIn<T>(values: readonly T[], others: readonly T[]): T[] {
  const known = new Set(others);
  return values.filter((value) => !known.has(value));
}

const needsHealthCheck = (service: Service | undefined): boolean =>
  service?.spec?.type === 'LoadBalancer' && service.spec.externalTrafficPolicy === 'Local';

/**
 * Allocates cluster IPs and node ports. Each allocated value has its own key in the store. The transaction that writes
 * or deletes the Service also writes or deletes the key, so no value leaks or is allocated by two API servers.
 *
 *     /registry/ipaddresses/10.96.0.10      an IPAddress object, as in kube-apiserver
 *     /registry/servicenodeports/30080      the name of the Service
 */
export class ServiceAddresses implements Allocator {
  readonly #options: ServiceAddressesOptions;
  readonly #random: Random;
  readonly #nodePorts: { readonly first: number; readonly last: number };

  constructor(options: ServiceAddressesOptions) {
    this.#options = options;
    this.#nodePorts = options.nodePorts ?? nodePortsDefault;
    this.#random = options.random ?? systemRandom;
  }

  async reserve(object: KubeObject, old: KubeObject | undefined): Promise<ReservedKeys> {
    const service = object as unknown as Service;
    const before = old as unknown as Service | undefined;
    settleIpFamilies(service, before, this.#options.ranges.families);
    await this.#settleClusterIps(service, before);
    const taken = await this.#takenPorts(service, before);
    const chosen = this.#settleNodePorts(service, before, taken.ports);
    this.#settleHealthCheck(service, before, new Set([...taken.ports, ...chosen]));
    return this.#difference(service, before, taken.revision);
  }

  release(object: KubeObject): ReservedKeys {
    const service = object as unknown as Service;
    const keys = [
      ...clusterIpsOf(service).map((ip) => this.#ipKey(ip)),
      ...nodePortsOf(service).map((port) => this.#portKey(port)),
    ];
    return { operations: keys.map((key) => ({ delete: { key } })) };
  }

  #ipKey(ip: string): string {
    return `${this.#options.prefix}ipaddresses/${canonical(ip)}`;
  }

  #portKey(port: number | ''): string {
    return `${this.#options.prefix}servicenodeports/${port}`;
  }

  #allPortKeys(): { key: string; rangeEnd: string } {
    const key = this.#portKey('');
    return { key, rangeEnd: prefixEnd(key) };
  }

  /** Returns the node ports in use. Skips the read from the store if the Service needs no new port. */
  async #takenPorts(service: Service, before: Service | undefined): Promise<TakenPorts> {
    const own = new Set(nodePortsOf(before));
    const needsMore =
      nodePortsOf(service).some((port) => !own.has(port)) ||
      (allocatesNodePorts(service) && (service.spec?.ports ?? []).some(({ nodePort }) => !nodePort)) ||
      (needsHealthCheck(service) && !needsHealthCheck(before));
    if (!needsMore) return { ports: own, revision: 0 };
    const range = this.#allPortKeys();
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

  async #isTaken(key: string): Promise<boolean> {
    return (await this.#options.client.range({ key, keysOnly: true })).kvs.length > 0;
  }

  async #settleClusterIps(service: Service, before: Service | undefined): Promise<void> {
    const { spec } = service;
    if (spec === undefined) return;
    if (spec.type === 'ExternalName') {
      for (const field of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const) delete spec[field];
      return;
    }
    if (spec.clusterIP === 'None') {
      spec.clusterIPs = ['None'];
      return;
    }
    const refuse = (error: ReturnType<typeof clusterIpTaken>): Error =>
      newInvalid(serviceKind, service.metadata?.name ?? '', [error]);
    const { ranges } = this.#options;
    const own = new Set(clusterIpsOf(before));
    const wanted = spec.clusterIPs?.length ? spec.clusterIPs : spec.clusterIP ? [spec.clusterIP] : [];
    for (const ip of wanted) {
      if (own.has(ip)) continue;
      if (!ranges.contains(ip)) {
        const range = ranges.of(ip.includes(':') ? 'IPv6' : 'IPv4') ?? ranges.primary;
        throw refuse(clusterIpOutOfRange(wanted, ip, range.cidr));
      }
      if (await this.#isTaken(this.#ipKey(ip))) throw refuse(clusterIpTaken(wanted, ip));
    }
    const missing = (spec.ipFamilies ?? []).slice(wanted.length);
    const ips = [...wanted, ...missing.map((family) => this.#freeIp((ranges.of(family) ?? ranges.primary).family))];
    spec.clusterIP = ips[0] as string;
    spec.clusterIPs = ips;
  }

  /** Returns an address that is free according to the cache. The transaction checks that it really is free. */
  #freeIp(family: IpFamily): string {
    const { services } = this.#options;
    const used = new Set<string>();
    for (const { object } of services.range(services.prefix)) {
      for (const ip of clusterIpsOf(object)) used.add(ip);
    }
    for (const range of this.#options.ranges.allOf(family)) {
      const ip = this.#freeIn(range, used);
      if (ip !== undefined) return ip;
    }
    throw newInternalError('failed to allocate a serviceIP: range is full');
  }

  #freeIn(range: ServiceRange, used: ReadonlySet<string>): string | undefined {
    const first = Math.max(1, range.staticBand);
    const usable = range.size - 1 - first;
    for (let i = 0; i < randomPicksMax; i++) {
      const ip = range.at(first + this.#random.below(usable));
      if (!used.has(ip)) return ip;
    }
    for (let offset = range.size - 2; offset > 0; offset--) {
      if (!used.has(range.at(offset))) return range.at(offset);
    }
    return undefined;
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
      if (taken.has(port.nodePort)) throw refuse(nodePortTaken(index, port.nodePort));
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
    if (spec === undefined || !needsHealthCheck(service) || needsHealthCheck(before)) return;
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

  /**
   * Returns the guards and operations that reserve the Service's new addresses and ports, and release those that it no
   * longer has. `freeAt` is the revision at which the new ports were free.
   */
  #difference(service: Service, before: Service | undefined, freeAt: number): ReservedKeys {
    const guards: Guard[] = [];
    const operations: Operation[] = [];
    const { name = '', namespace = '' } = service.metadata ?? {};
    for (const ip of onlyIn(clusterIpsOf(service), clusterIpsOf(before))) {
      guards.push({ key: this.#ipKey(ip), modRevision: 0 });
      operations.push({ put: { key: this.#ipKey(ip), value: encodeForStore(addressOf(ip, service)) } });
    }
    const ports = nodePortsOf(service);
    const oldPorts = nodePortsOf(before);
    const added = onlyIn(ports, oldPorts).map((port) => this.#portKey(port));
    const value = Buffer.from(JSON.stringify({ service: `${namespace}/${name}` }));
    for (const key of added) operations.push({ put: { key, value } });
    const released = [
      ...onlyIn(clusterIpsOf(before), clusterIpsOf(service)).map((ip) => this.#ipKey(ip)),
      ...onlyIn(oldPorts, ports).map((port) => this.#portKey(port)),
    ];
    for (const key of released) operations.push({ delete: { key } });
    if (added.length > portGuardsMax) {
      return { guards, rangeGuard: { ...this.#allPortKeys(), revision: freeAt }, operations };
    }
    return { guards: [...guards, ...added.map((key) => ({ key, modRevision: 0 }))], operations };
  }
}
