import { serviceNameLabel } from '../../api/meta/annotations.ts';
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { beatTimeMs, rfc3339, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Service } from '../../api/types/core-v1.ts';
import { semanticEqual } from '../../api/meta/deep-equal.ts';
import { StatusError } from '../../api/meta/status.ts';
import type { Storage } from '../storage/storage.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { prefixEnd, type EtcdClient } from '../storage/etcd-client.ts';
import { announcedServers, announcementOf } from './announced-servers.ts';
import {
  kubernetesEndpoints,
  kubernetesService,
  kubernetesServiceKey,
  kubernetesSlices,
  type ServerAddress,
} from './kubernetes-service.ts';
import { isLoopback } from '../../base/net/ip-address.ts';
import { PeriodicTask } from '../../base/time/periodic-task.ts';

const leaseSeconds = 15;
const periodMs = 5_000;
/**
 * Each lease renewal is a write, which wakes all members of the store. To wake them less often, all servers renew at
 * the same moments: when the clock reaches a multiple of this period.
 */
const renewEveryMs = 10_000;
/**
 * Returns the index of the renewal period that contains `nowMs`. A time shortly before a period starts counts as part
 * of that period, because timers may fire early.
 */
const renewalOf = (nowMs: number): number => Math.floor((nowMs + periodMs / 2) / renewEveryMs);

export interface PresenceOptions {
  readonly client: EtcdClient;
  /** the prefix of all keys in the store, such as `/registry/` */
  readonly prefix: string;
  readonly self: ServerAddress;
  /** distinguishes servers that advertise the same address; not needed otherwise */
  readonly id?: string;
  readonly clusterIp: string;
  readonly objects: ObjectStore;
  readonly endpoints: Storage;
  readonly slices: Storage;
  readonly log: Log;
}

/**
 * Announces that this server is alive, through a key with a lease. Every server writes the live servers into the
 * endpoints of the Service `kubernetes`, so a dead server is removed when its lease expires.
 */
export class ServerPresence {
  readonly #options: PresenceOptions;
  #lease: string | undefined;
  /** the index of the renewal period in which the lease was last renewed */
  #renewal = -Infinity;
  readonly #task: PeriodicTask;

  constructor(options: PresenceOptions) {
    this.#options = options;
    const what = 'renew the etcd lease of this API server';
    this.#task = new PeriodicTask({ periodMs, clock: systemClock, log: options.log, what }, () => this.#round());
  }

  /** Announces this server at once, then periodically. Throws if the first attempt fails, so the caller can retry. */
  start(): Promise<void> {
    return this.#task.start();
  }

  /** Removes this server from the endpoints. */
  async stop(): Promise<void> {
    await this.#task.stop();
    if (this.#lease === undefined) return;
    await this.#options.client.leaseRevoke(this.#lease);
    await this.#publish();
  }

  get #leases(): string {
    return `${this.#options.prefix}masterleases/`;
  }

  async #round(): Promise<void> {
    await this.#renew();
    const { objects, id } = this.#options;
    const { namespace, name } = kubernetesServiceKey;
    const service = (await objects.get('', 'services', namespace, name)) as Service | undefined;
    if (service === undefined) await this.#createService();
    else if (id !== undefined) await this.#correctPort(service);
    await this.#publish();
  }

  /** Only warns if the Service's IP is taken, because users need a ready server to free it. */
  async #createService(): Promise<void> {
    const { objects, clusterIp, self, log } = this.#options;
    const { namespace, name } = kubernetesServiceKey;
    try {
      await objects.ensure('', 'services', kubernetesService(clusterIp, self.port));
    } catch (error) {
      if (!(error instanceof StatusError && error.reason === 'Invalid')) throw error;
      // the IP is also taken if another server has just created the Service
      if ((await objects.get('', 'services', namespace, name)) !== undefined) return;
      log.warn({ error: error.message }, 'could not create the Service kubernetes; trying again');
    }
  }

  /**
   * Sets the Service's target port to this server's port, because the configuration may have changed since the Service
   * was created. Call it only if the servers share one address; otherwise their ports may differ.
   */
  async #correctPort({ spec, ...service }: Service): Promise<void> {
    const { port: targetPort } = this.#options.self;
    if (spec?.ports?.every((each) => each.targetPort === targetPort) !== false) return;
    const ports = spec.ports.map((each) => ({ ...each, targetPort }));
    const corrected = { ...service, spec: { ...spec, ports } } as unknown as KubeObject;
    await this.#options.objects.update('', 'services', corrected).catch((error: unknown) => {
      // a conflict means that another server updated the Service first
      if (!(error instanceof StatusError && error.reason === 'Conflict')) throw error;
    });
  }

  async #renew(): Promise<void> {
    const { client, self, id } = this.#options;
    const { name, value } = announcementOf(self, id);
    const key = this.#leases + name;
    const renewal = renewalOf(beatTimeMs());
    // a lease outlives a key that an operator has deleted
    if (this.#lease !== undefined && (await client.range({ key, serializable: true })).count > 0) {
      if (renewal === this.#renewal || (await client.leaseKeepAlive(this.#lease)) > 0) {
        this.#renewal = renewal;
        return;
      }
    }
    const lease = await client.leaseGrant(leaseSeconds);
    await client.write({ guards: [], operations: [{ put: { key, value, lease } }] });
    this.#lease = lease;
    this.#renewal = renewal;
  }

  async #live(): Promise<ServerAddress[]> {
    const prefix = this.#leases;
    const { client, self } = this.#options;
    const { kvs } = await client.range({ key: prefix, rangeEnd: prefixEnd(prefix), serializable: true });
    const announcements = kvs.map(({ key, value }) => ({ name: key.slice(prefix.length), value }));
    const servers = announcedServers(announcements, self.port);
    // Pods cannot reach loopback addresses, so omit them unless this server's own address is loopback.
    return isLoopback(self.host) ? servers : servers.filter(({ host }) => !isLoopback(host));
  }

  /**
   * Publishes the live servers. Rereads them afterwards, in case this write overwrote a newer list from another server.
   */
  async #publish(): Promise<void> {
    let written: ServerAddress[] | undefined;
    for (let servers = await this.#live(); !isDeepStrictEqual(servers, written); servers = await this.#live()) {
      await this.#write(servers);
      written = servers;
    }
  }

  async #write(servers: ServerAddress[]): Promise<void> {
    const { endpoints, slices } = this.#options;
    await put(endpoints, kubernetesEndpoints(servers), 'subsets');
    const wanted = kubernetesSlices(servers);
    for (const slice of wanted) await put(slices, slice, 'endpoints', 'ports');
    const names = new Set(wanted.map(({ metadata }) => metadata?.name));
    const { namespace, name } = kubernetesServiceKey;
    for (const { key, object } of Array.from(slices.store.cache.range(`${slices.prefix}${namespace}/${name}`))) {
      const isOurs = object.metadata?.labels?.[serviceNameLabel] === name;
      if (!isOurs || names.has(object.metadata?.name)) continue;
      await slices.store.update(key, () => ({ object: 'delete' }));
    }
  }
}

/** Writes the object if one of `fields` differs. It skips validation, which rejects loopback addresses. */
async function put({ prefix, store }: Storage, object: KubeObject, ...fields: string[]): Promise<void> {
  const { namespace = '', name = '' } = object.metadata ?? {};
  const key = `${prefix}${namespace}/${name}`;
  const isSame = (current: KubeObject): boolean =>
    fields.every((field) => semanticEqual(current[field], object[field]));
  // A read from the cache needs no quorum. If the cache is stale, the next periodic run corrects the object.
  const cached = store.cache.ready ? store.cache.get(key) : undefined;
  if (cached !== undefined && isSame(cached.object)) return;
  await store.update(key, (current) => {
    if (current === undefined) {
      const creationTimestamp = rfc3339(systemClock.nowMs());
      return { object: { ...object, metadata: { ...object.metadata, uid: randomUUID(), creationTimestamp } } };
    }
    if (isSame(current.object)) return { object: current.object };
    return { object: { ...current.object, ...object, metadata: current.object.metadata } };
  });
}
