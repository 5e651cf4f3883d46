import { clone } from '../../api/meta/clone.ts';
import { deepEqual } from '../../api/meta/deep-equal.ts';
import { withoutManagedFields, type KubeObject } from '../../api/meta/kube-object.ts';
import { CachedObject } from './cached-object.ts';
import { commit, type Commit, type CommitResult } from './commit.ts';
import type { CreateFence } from './create-fence.ts';
import {
  EtcdError,
  noLease,
  UnreadableError,
  type EtcdClient,
  type Guard,
  type KeyValue,
  type Operation,
  type RangeGuard,
} from './etcd-client.ts';
import { decodeOne } from './decode-all.ts';
import type { ObjectCodec } from './object-codec.ts';
import { storedForms } from './stored-forms.ts';
import type { LatestVersions } from './latest-versions.ts';
import type { WatchCache } from './watch-cache.ts';

/** Store keys that change in the same transaction as the object, such as those that reserve a Service's IP or port. */
export interface ReservedKeys {
  readonly guards?: readonly Guard[];
  readonly rangeGuard?: RangeGuard;
  readonly operations?: readonly Operation[];
  /**
   * Called with the guarded keys' current values if a guard failed. It throws to abort the write, or returns to retry.
   */
  readonly onTaken?: (guarded: readonly (KeyValue | undefined)[]) => void;
}

export interface WriteDetails extends ReservedKeys {
  /** true if the write must fail rather than drop managedFields to make the object fit */
  readonly keepsManagers?: boolean;
}

export interface Change extends WriteDetails {
  /** the object to write, or 'delete'. The current object is rewritten only if its stored form is outdated */
  readonly object: KubeObject | 'delete';
  /** true for a dry run. `object` must then be the current object, and is not rewritten even if it is outdated */
  readonly checksOnly?: boolean;
  /** true if the request has already read the current object from the store, so that a delete need not confirm it */
  readonly isConfirmed?: boolean;
}

/** The result of a change: the written object, or the last state of a deleted one. */
export interface ChangeResult {
  readonly object: CachedObject;
  readonly deleted: boolean;
}

type Refused = Extract<CommitResult, { done: false }>;

const cacheLagMsMax = 5000;

type Decide = (current: CachedObject | undefined) => Change | Promise<Change>;

async function outcomeOf(change: Decide, current: CachedObject | undefined): Promise<Change | { error: unknown }> {
  try {
    return await change(current);
  } catch (error) {
    return { error };
  }
}

/**
 * Writes objects of one resource. Each write is conditional on the object's revision. The callers turn failures into
 * API errors.
 */
export class ResourceStore {
  readonly cache: WatchCache;
  readonly #client: EtcdClient;
  readonly #latest: LatestVersions;
  readonly #fence: CreateFence;
  readonly #codec: ObjectCodec | undefined;

  constructor(client: EtcdClient, cache: WatchCache, latest: LatestVersions, fence: CreateFence, codec?: ObjectCodec) {
    this.#fence = fence;
    this.#client = client;
    this.#latest = latest;
    this.#codec = codec;
    this.cache = cache;
  }

  /** Returns the object's latest version, using a quorum read. */
  async read(key: string): Promise<CachedObject | undefined> {
    const latest = await this.#latest.of(key, () => (this.cache.ready ? this.cache.get(key) : undefined));
    if ('cached' in latest) return latest.cached;
    return latest.stored && this.#decode(latest.stored);
  }

  /**
   * Deletes an object that cannot be decrypted or decoded, ignoring its finalizers and dependents.
   * Returns false if there is none. Throws `ifReadable` if the object is readable.
   */
  async deleteUnreadable(key: string, checksOnly: boolean, ifReadable: () => Error): Promise<boolean> {
    for (;;) {
      const [stored] = (await this.#client.range({ key })).kvs;
      if (stored === undefined) return false;
      if (await this.#isReadable(stored)) throw ifReadable();
      if (checksOnly) return true;
      const result = await this.#commit({ key, expected: stored.modRevision, value: undefined });
      if (result.done) return true;
    }
  }

  async #isReadable(kv: KeyValue): Promise<boolean> {
    try {
      await this.#decode(kv);
      return true;
    } catch (error) {
      if (error instanceof UnreadableError) return false;
      throw error;
    }
  }

  /** Returns undefined if the key already exists, or if a guard of the reserved keys failed. */
  async create(
    key: string,
    object: KubeObject,
    lease = noLease,
    details: WriteDetails = {},
  ): Promise<CachedObject | undefined> {
    const result = await this.#put({ key, expected: 0, lease }, object, details);
    if (result.done) return result.object;
    if (result.current === undefined) details.onTaken?.(result.guarded);
    return undefined;
  }

  /** Returns the object as readers would see it after a write, for a dry run. Does not change `object`. */
  async preview(object: KubeObject): Promise<KubeObject> {
    if (this.#codec === undefined) return object;
    const [shown] = await this.#codec.fromStored([clone(await this.#codec.toStored(object))]);
    return shown as KubeObject;
  }

  /** Writes the object. If the store refuses it as too large, tries smaller encodings (see `storedForms`). */
  async #put(
    { key, expected, lease }: Required<Pick<Commit, 'key' | 'expected' | 'lease'>>,
    object: KubeObject,
    { guards, rangeGuard, operations, keepsManagers = false }: WriteDetails,
  ): Promise<Refused | { done: true; object: CachedObject }> {
    const converted = this.#codec === undefined ? object : await this.#codec.toStored(object);
    let tooLarge: unknown;
    for (const { value, isStripped } of storedForms(converted, keepsManagers)) {
      try {
        const result = await this.#commit({ key, expected, lease, value, guards, rangeGuard, operations });
        if (!result.done) return result;
        const written = isStripped ? withoutManagedFields(object) : object;
        return { done: true, object: await this.#written(key, written, value, result.revision, lease) };
      } catch (error) {
        if (!(error instanceof EtcdError) || error.kind !== 'too-large') throw error;
        tooLarge = error;
      }
    }
    throw tooLarge;
  }

  /** Commits a change. If the response is lost, it looks for the write among the key's events in the watch cache. */
  #commit(change: Commit): Promise<CommitResult> {
    const { cache } = this;
    const before = Math.max(cache.revision, change.expected);
    const changesUpTo = async (revision: number): Promise<number[]> => {
      const events = (await cache.waitFor(revision, cacheLagMsMax)) ? cache.since(before) : undefined;
      if (events === undefined) throw new EtcdError('unknown-outcome', `the write of ${change.key} got no answer`);
      return events.filter(({ current }) => current.key === change.key).map((event) => event.revision);
    };
    return commit(this.#client, change, { fence: this.#fence, changesUpTo });
  }

  /**
   * A read-modify-write that retries on a conflict. It starts from the cached version. If `change` then throws or
   * changes nothing, it retries only if a newer version exists, because `change` may call webhooks. A delete checks
   * that too: after a lost response, it could take an earlier deletion for its own. The object keeps its lease unless
   * `lease` is given.
   */
  async update(key: string, change: Decide, lease?: string): Promise<ChangeResult> {
    let current = this.cache.ready ? this.cache.get(key) : undefined;
    let isLatest = false;
    if (current === undefined) {
      current = await this.read(key);
      isLatest = true;
    }
    for (;;) {
      const outcome = await outcomeOf(change, current);
      const isBlindDelete = 'object' in outcome && outcome.object === 'delete' && outcome.isConfirmed !== true;
      if (!isLatest && ('error' in outcome || outcome.object === current?.object || isBlindDelete)) {
        const latest = await this.read(key);
        if (latest?.modRevision !== current?.modRevision) {
          current = latest;
          isLatest = true;
          continue;
        }
      }
      if ('error' in outcome) throw outcome.error;
      const result = await this.#carryOut(key, current, outcome, lease);
      if ('object' in result) return result;
      current = result.current;
      isLatest = true;
    }
  }

  async #carryOut(
    key: string,
    current: CachedObject | undefined,
    change: Change,
    ownLease?: string,
  ): Promise<ChangeResult | { current: CachedObject | undefined }> {
    const { object, guards, operations, onTaken, checksOnly = false } = change;
    if (current !== undefined && object === current.object && (checksOnly || !(await this.#isOutdated(current)))) {
      return { object: current, deleted: false };
    }
    const expected = current?.modRevision ?? 0;
    const lease = ownLease ?? current?.lease ?? noLease;
    const result =
      object === 'delete'
        ? await this.#commit({ key, expected, value: undefined, guards, operations })
        : await this.#put({ key, expected, lease }, object, change);
    if (!result.done) {
      if ((result.current?.modRevision ?? 0) === expected) onTaken?.(result.guarded);
      return { current: result.current && (await this.#decode(result.current)) };
    }
    if ('object' in result) return { object: result.object, deleted: false };
    if (current === undefined) throw new Error(`${key}: nothing to delete`);
    return { object: current.deletedAt(result.revision), deleted: true };
  }

  /**
   * True if the stored value uses an old encryption key or storage version, or if its schema would now prune or default
   * it. Even a no-op update rewrites such a value, so that old keys, versions and defaults can be retired.
   */
  async #isOutdated(current: CachedObject): Promise<boolean> {
    const { key, form } = current;
    if (form !== undefined && this.#client.formOf !== undefined && this.#client.formOf(key) !== form) return true;
    if (this.#codec === undefined) return false;
    const [kv] = (await this.#client.range({ key })).kvs;
    return kv !== undefined && !deepEqual(CachedObject.decode(kv).object, await this.#codec.toStored(current.object));
  }

  async #written(
    key: string,
    object: KubeObject,
    value: Uint8Array,
    modRevision: number,
    lease: string,
  ): Promise<CachedObject> {
    const place = { key, modRevision, lease };
    if (this.#codec === undefined) return CachedObject.written(place, object, value);
    // Decode the stored value, to return what readers will see: with defaults, and only the stored version's fields.
    // If that fails, the write has still succeeded, so return the object as it was written.
    return this.#decode({ ...place, value } as KeyValue).catch(() => CachedObject.written(place, object));
  }

  async #decode(kv: KeyValue): Promise<CachedObject> {
    return this.cache.decoded(kv) ?? decodeOne(kv, this.#codec);
  }
}
