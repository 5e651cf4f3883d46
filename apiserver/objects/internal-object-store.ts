import { EtcdError } from '../storage/etcd-client.ts';
import { noAdmission } from './admission-chain.ts';
import { createObject } from './create-object.ts';
import { deleteObject } from './delete-object.ts';
import { checkVersion } from './object-preparation.ts';
import { keyOf } from '../registry/resource-names.ts';
import { changeObject } from './change-object.ts';
import { StatusError } from '../../api/meta/status.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from './object-store.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { ResourceCatalog } from '../registry/catalog.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { WatchCache } from '../storage/watch-cache.ts';
import type { ObjectServices, ObjectWrite } from './object-write.ts';
import { inRequestedVersion } from './stored-version.ts';

/** The maximum number of cached lists of one resource. Lists of many namespaces could otherwise fill the memory. */
const listsMax = 4_096;
/** How long a list waits for a cache that is being filled. Otherwise clients get a 503, and pause for a second. */
const fillTimeoutMs = 1_000;

type WithMetadata = Pick<KubeObject, 'metadata'>;

/** The lists that were read since the resource's cache last changed. */
interface KnownLists {
  readonly changes: number;
  readonly byNamespace: Map<string, readonly KubeObject[]>;
}

function filled(cache: WatchCache, { info }: ResourceEntry): WatchCache {
  if (!cache.ready) throw new EtcdError('unavailable', `the cache of ${info.resource} is not filled yet`);
  return cache;
}

/** Reads and writes objects for the server itself, without authentication and admission. */
export class InternalObjectStore implements ObjectStore {
  readonly #services: () => ObjectServices;
  readonly #catalog: ResourceCatalog;
  readonly #lists = new WeakMap<ResourceEntry, KnownLists>();

  constructor(services: () => ObjectServices, catalog: ResourceCatalog) {
    this.#catalog = catalog;
    this.#services = services;
  }

  #find(group: string, resource: string, version?: string): ResourceEntry | undefined {
    if (version === undefined) return this.#catalog.entryOfGroup(group, resource);
    return this.#catalog.entryFor(group, version, resource);
  }

  #entry(group: string, resource: string): ResourceEntry {
    const entry = this.#catalog.entryOfGroup(group, resource);
    if (entry === undefined) throw new Error(`this server does not store ${resource}.${group}`);
    return entry;
  }

  /** Returns the same array while nothing changes, so that callers may use it as a key for derived data. */
  async list(group: string, resource: string, namespace = '', version?: string): Promise<readonly KubeObject[]> {
    // A resource that is not served has no objects.
    const entry = this.#find(group, resource, version);
    if (entry === undefined) return [];
    const { prefix, store } = this.#services().storageOf(entry);
    if (!store.cache.ready) await store.cache.waitFor(0, fillTimeoutMs);
    const cache = filled(store.cache, entry);
    const { changes } = cache;
    let known = this.#lists.get(entry);
    if (known?.changes !== changes || known.byNamespace.size > listsMax) {
      known = { changes, byNamespace: new Map() };
      this.#lists.set(entry, known);
    }
    let objects = known.byNamespace.get(namespace);
    if (objects === undefined) {
      const listed = namespace === '' ? prefix : `${prefix}${namespace}/`;
      objects = [...cache.range(listed)].map((stored) => inRequestedVersion(entry, stored).object);
      known.byNamespace.set(namespace, objects);
    }
    return objects;
  }

  /** True if the custom resource's cache is ready and empty, or there is no such resource. Parses no object. */
  hasNoCustomObjects(group: string, resource: string): boolean {
    const entry = this.#find(group, resource);
    if (entry?.custom === undefined) return true;
    const { prefix, store } = this.#services().storageOf(entry);
    return store.cache.ready && store.cache.count(prefix) === 0;
  }

  infoOfKind(group: string, version: string, kind: string): ResourceInfo | undefined {
    return this.#catalog.served.find(
      (info) => info.group === group && info.version === version && info.kind === kind && info.verbs.includes('list'),
    );
  }

  catchUp(group: string, resource: string): Promise<boolean> {
    return this.#services().storageOf(this.#entry(group, resource)).reader.catchUp();
  }

  /** Lists with a consistent read, so the result includes all acknowledged writes. Metadata is parsed on access. */
  async listNow(group: string, resource: string): Promise<readonly WithMetadata[]> {
    const entry = this.#entry(group, resource);
    const { prefix, reader } = this.#services().storageOf(entry);
    return reader.latest(prefix);
  }

  async get(
    group: string,
    resource: string,
    namespace: string,
    name: string,
    version?: string,
  ): Promise<KubeObject | undefined> {
    const entry = this.#find(group, resource, version);
    if (entry === undefined) return undefined;
    const { prefix, store } = this.#services().storageOf(entry);
    const key = keyOf(entry, prefix, namespace, name);
    const found = (store.cache.ready ? store.cache.get(key) : undefined) ?? (await store.read(key));
    return found && inRequestedVersion(entry, found).object;
  }

  async getNow(group: string, resource: string, namespace: string, name: string): Promise<KubeObject | undefined> {
    const entry = this.#entry(group, resource);
    const { prefix, store } = this.#services().storageOf(entry);
    const found = await store.read(keyOf(entry, prefix, namespace, name));
    return found && inRequestedVersion(entry, found).object;
  }

  getCached(group: string, resource: string, namespace: string, name: string): KubeObject | undefined {
    const entry = this.#entry(group, resource);
    const { prefix, store } = this.#services().storageOf(entry);
    const found = filled(store.cache, entry).get(keyOf(entry, prefix, namespace, name));
    return found && inRequestedVersion(entry, found).object;
  }

  async ensure(group: string, resource: string, object: KubeObject): Promise<boolean> {
    try {
      await createObject(this.#write(group, resource, object), structuredClone(object));
      return true;
    } catch (error) {
      if (error instanceof StatusError && error.reason === 'AlreadyExists') return false;
      throw error;
    }
  }

  async update(group: string, resource: string, object: KubeObject, subresource = ''): Promise<KubeObject> {
    const write = this.#write(group, resource, object, subresource);
    // for a status update, copy only metadata and status, because the rest of the object may be large
    const isStatus = subresource === 'status' && write.entry.custom === undefined;
    const make = (current: KubeObject): KubeObject => {
      checkVersion(write.entry, object.metadata, current);
      if (!isStatus) return structuredClone(object);
      return { ...object, metadata: structuredClone(object.metadata), status: structuredClone(object['status']) };
    };
    return (await changeObject(write, make, { isComplete: isStatus })).object;
  }

  /** Deletes an object, but not a new one with its name. Finalizers may keep it for a while. */
  async remove(group: string, resource: string, object: WithMetadata): Promise<void> {
    await deleteObject(this.#write(group, resource, object), { preconditions: { uid: object.metadata?.uid } });
  }

  /** Changes the status of an object. Does nothing if the object is gone. */
  async changeStatus(
    group: string,
    resource: string,
    namespace: string,
    name: string,
    change: (current: KubeObject) => KubeObject,
  ): Promise<void> {
    const write = this.#write(group, resource, { metadata: { namespace, name } }, 'status');
    try {
      await changeObject(write, (current) => structuredClone(change(current)));
    } catch (error) {
      if (!(error instanceof StatusError && error.reason === 'NotFound')) throw error;
    }
  }

  #write(group: string, resource: string, { metadata }: WithMetadata, subresource = ''): ObjectWrite {
    const entry = this.#entry(group, resource);
    const services = { ...this.#services(), admission: noAdmission };
    return {
      entry,
      services,
      storage: services.storageOf(entry),
      namespace: metadata?.namespace ?? '',
      name: metadata?.name ?? '',
      subresource,
      user: undefined,
      fieldManager: 'kube-apiserver',
      dryRun: false,
      bodyBytes: 0,
      warn: () => {},
    };
  }
}
