import { qualified } from '../../api/meta/status.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Storage } from '../storage/storage.ts';
import type { ResourceCatalog } from '../registry/catalog.ts';
import { entries } from '../registry/registry.ts';
import { isStoredVersion, type ResourceEntry } from '../registry/resource-entry.ts';
import type { EtcdClient } from '../storage/etcd-client.ts';
import { CreateFence } from '../storage/create-fence.ts';
import { agePeriodMs } from '../storage/event-ring.ts';
import { FreshRevision } from '../storage/fresh-revision.ts';
import { LatestVersions } from '../storage/latest-versions.ts';
import { ListReader } from '../storage/list-reader.ts';
import type { ObjectCodec } from '../storage/object-codec.ts';
import { ResourceStore } from '../storage/resource-store.ts';
import { WatchCache } from '../storage/watch-cache.ts';

/** Normalizes the slashes of an etcd prefix: `registry` → `/registry/`. */
export const keyPrefixOf = (etcdPrefix: string): string => `/${etcdPrefix.split('/').filter(Boolean).join('/')}/`;

interface CustomStorage {
  readonly identity: string;
  readonly storage: Storage;
}

/**
 * The storage of every resource. All versions of a built-in resource share one watch cache.
 * Each version of a custom resource has its own, which is replaced when the CRD changes.
 */
export class Storages {
  readonly #byPath = new Map<string, Storage>();
  readonly #custom = new Map<string, CustomStorage>();
  /** Lets a running request keep its old storage (with a stopped cache) after the CRD is changed or deleted. */
  readonly #byCodec = new WeakMap<ObjectCodec, Storage>();
  readonly #make: (path: string, codec?: ObjectCodec) => Storage;
  readonly #clock: Clock;
  #stopAging = (): void => {};
  /** `/registry/` */
  readonly prefix: string;

  constructor(client: EtcdClient, etcdPrefix: string, clock: Clock, log: Log) {
    this.#clock = clock;
    this.prefix = keyPrefixOf(etcdPrefix);
    const fresh = new FreshRevision(client, `${this.prefix}health`);
    const latest = new LatestVersions(client);
    const fence = new CreateFence(client, `${this.prefix}create-fence`);
    this.#make = (path, codec) => {
      const prefix = `${this.prefix}${path}/`;
      const cache = new WatchCache({ client, prefix, clock, log, ...(codec && { codec }) });
      // Each version of a custom resource decodes the same keys differently, so it needs its own LatestVersions.
      const versions = codec === undefined ? latest : new LatestVersions(client);
      const store = new ResourceStore(client, cache, versions, fence, codec);
      return { prefix, store, reader: new ListReader(client, cache, fresh, codec) };
    };
    for (const { storage: path } of entries) {
      if (!this.#byPath.has(path)) this.#byPath.set(path, this.#make(path));
    }
  }

  of(entry: ResourceEntry): Storage {
    if (entry.custom !== undefined) {
      const { identity, codec } = entry.custom;
      return this.#byCodec.getOrInsertComputed(codec, () => this.#customOf(entry, identity, codec));
    }
    const storage = this.#byPath.get(entry.storage);
    if (storage === undefined) throw new Error(`no storage for ${entry.storage}`);
    return storage;
  }

  /**
   * Returns the storage of a custom resource. If the CRD has changed, objects may be decoded differently, so this
   * method creates a new storage and ends the old watches.
   */
  #customOf(entry: ResourceEntry, identity: string, codec: ObjectCodec): Storage {
    const key = `${entry.storage}@${entry.info.version}`;
    const known = this.#custom.get(key);
    if (known?.identity === identity) return known.storage;
    known?.storage.store.cache.stop();
    const storage = this.#make(entry.storage, codec);
    this.#custom.set(key, { identity, storage });
    storage.store.cache.start();
    return storage;
  }

  /** Keeps or creates storage for these custom resources, and drops the storage of all other custom resources. */
  retain(custom: readonly ResourceEntry[]): void {
    const kept = new Set(custom.map((entry) => `${entry.storage}@${entry.info.version}`));
    for (const [key, { storage }] of this.#custom) {
      if (kept.has(key)) continue;
      storage.store.cache.stop();
      this.#custom.delete(key);
    }
    for (const entry of custom) this.of(entry);
  }

  start(): void {
    for (const { store } of this.#byPath.values()) store.cache.start();
    this.#stopAging = this.#clock.every(agePeriodMs, () => {
      for (const cache of this.caches()) cache.age();
    });
  }

  stop(): void {
    this.#stopAging();
    for (const { store } of this.#byPath.values()) store.cache.stop();
    this.retain([]);
  }

  /** Yields all watch caches that are ready. */
  *caches(): Generator<WatchCache> {
    const all = [...this.#byPath.values(), ...[...this.#custom.values()].map(({ storage }) => storage)];
    for (const { store } of all) if (store.cache.ready) yield store.cache;
  }

  /**
   * True if the caches of the built-in resources are ready. Custom resources do not count, because they may wait for
   * conversion webhooks that run in pods.
   */
  get ready(): boolean {
    return [...this.#byPath.values()].every(({ store }) => store.cache.ready);
  }

  /** Resolves with true once the built-in resources are ready, and with false after the timeout. */
  async waitReady(timeoutMs: number): Promise<boolean> {
    const waits = [...this.#byPath.values()].map(({ store }) => store.cache.waitFor(0, timeoutMs));
    return (await Promise.all(waits)).every(Boolean);
  }

  *counts(catalog: ResourceCatalog): Generator<readonly [resource: string, count: number]> {
    for (const entry of catalog.entries) {
      const { info, storage, custom } = entry;
      if (!isStoredVersion(entry) || custom?.isStorage === false) continue;
      const kept =
        custom === undefined ? this.#byPath.get(storage) : this.#custom.get(`${storage}@${info.version}`)?.storage;
      yield [qualified(info), kept?.store.cache.size ?? 0];
    }
  }
}
