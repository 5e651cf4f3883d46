import { canonicalIp } from '../../../base/net/ip-address.ts';
import { familyOf, type IpFamily } from '../../../base/net/ip-block.ts';
import { systemRandom, type Random } from '../../../base/random.ts';
import { newInternalError, newInvalid, StatusError } from '../../../api/meta/status.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { clusterIpOutOfRange, clusterIpTaken } from '../../../api/kinds/core/service-allocation-errors.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import type { ReservedKeys } from '../../storage/resource-store.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';
import type { Allocator } from '../resource-entry.ts';
import { addressOf, clusterIpsOf } from './address-object.ts';
import { settleIpFamilies } from './ip-families.ts';
import { NodePorts, type NodePortsOptions } from './node-ports.ts';
import type { ServiceRange, ServiceRanges } from './service-ranges.ts';

const serviceKind = { group: '', kind: 'Service' };
/** How many random IPs to try before scanning the whole range for a free one. */
const randomPicksMax = 64;

export interface ServiceAddressesOptions extends NodePortsOptions {
  readonly ranges: ServiceRanges;
  /** the watch cache of IPAddresses, some of which may belong to no Service */
  readonly addresses: WatchCache;
  /** resolves when both caches contain every write that the store has acknowledged */
  catchUp(): Promise<unknown>;
}

const ipsOnlyIn = (service: Service | undefined, other: Service | undefined): string[] =>
  clusterIpsOf(service).filter((ip) => !clusterIpsOf(other).includes(ip));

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
  readonly #nodePorts: NodePorts;

  constructor(options: ServiceAddressesOptions) {
    this.#options = options;
    this.#nodePorts = new NodePorts(options);
    this.#random = options.random ?? systemRandom;
  }

  async reserve(object: KubeObject, old: KubeObject | undefined): Promise<ReservedKeys> {
    const service = object as unknown as Service;
    const before = old as unknown as Service | undefined;
    settleIpFamilies(service, before, this.#options.ranges.families);
    await this.#settleClusterIps(service, before).catch(async (error: unknown) => {
      if (!(error instanceof StatusError)) throw error;
      // the caches may still show a Service that has just released its IP
      await this.#options.catchUp();
      await this.#settleClusterIps(service, before);
    });
    const { guards = [], operations = [], ...rest } = await this.#nodePorts.reserve(service, before);
    const added = ipsOnlyIn(service, before);
    return {
      ...rest,
      guards: [...added.map((ip) => ({ key: this.#ipKey(ip), modRevision: 0 })), ...guards],
      operations: [
        ...added.map((ip) => ({ put: { key: this.#ipKey(ip), value: encodeForStore(addressOf(ip, service)) } })),
        ...ipsOnlyIn(before, service).map((ip) => ({ delete: { key: this.#ipKey(ip) } })),
        ...operations,
      ],
    };
  }

  release(object: KubeObject): ReservedKeys {
    const service = object as unknown as Service;
    const keys = [...clusterIpsOf(service).map((ip) => this.#ipKey(ip)), ...this.#nodePorts.keysOf(service)];
    return { operations: keys.map((key) => ({ delete: { key } })) };
  }

  #ipKey(ip: string): string {
    return `${this.#options.prefix}ipaddresses/${canonicalIp(ip)}`;
  }

  /** Returns the IPs of the cached Services. A Service keeps its IP even if a user deletes the IPAddress object. */
  #usedIps(): Set<string> {
    const { services } = this.#options;
    const used = new Set<string>();
    for (const { object } of services.range(services.prefix)) {
      for (const ip of clusterIpsOf(object)) used.add(ip);
    }
    return used;
  }

  async #isTaken(ip: string): Promise<boolean> {
    const { kvs } = await this.#options.client.range({ key: this.#ipKey(ip), keysOnly: true });
    return kvs.length > 0 || this.#usedIps().has(ip);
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
        const range = ranges.of(familyOf(ip)) ?? ranges.primary;
        throw refuse(clusterIpOutOfRange(wanted, ip, range.cidr));
      }
      if (await this.#isTaken(ip)) throw refuse(clusterIpTaken(wanted, ip));
    }
    const missing = (spec.ipFamilies ?? []).slice(wanted.length);
    const ips = [...wanted, ...missing.map((family) => this.#freeIp((ranges.of(family) ?? ranges.primary).family))];
    spec.clusterIP = ips[0] as string;
    spec.clusterIPs = ips;
  }

  /** Returns an address that is free according to the caches. The transaction checks that it really is free. */
  #freeIp(family: IpFamily): string {
    const used = this.#usedIps();
    for (const range of this.#options.ranges.allOf(family)) {
      const ip = this.#freeIn(range, used);
      if (ip !== undefined) return ip;
    }
    throw newInternalError('failed to allocate a serviceIP: range is full');
  }

  #freeIn(range: ServiceRange, used: ReadonlySet<string>): string | undefined {
    const isFree = (ip: string): boolean => !used.has(ip) && this.#options.addresses.get(this.#ipKey(ip)) === undefined;
    const first = Math.max(1, range.staticBand);
    const usable = range.size - 1 - first;
    for (let i = 0; i < randomPicksMax; i++) {
      const ip = range.at(first + this.#random.below(usable));
      if (isFree(ip)) return ip;
    }
    for (let offset = range.size - 2; offset > 0; offset--) {
      if (isFree(range.at(offset))) return range.at(offset);
    }
    return undefined;
  }
}
