import { newExpired, newTooLargeResourceVersion, StatusError } from '../../api/meta/status.ts';
import { Slices } from '../../base/time/slices.ts';
import { CachedObject, type Selectable } from './cached-object.ts';
import { decodeContinue, encodeContinue } from './continue-token.ts';
import { EtcdError, prefixEnd, type EtcdClient, type KeyValue } from './etcd-client.ts';
import type { FreshRevision } from './fresh-revision.ts';
import { decodeAll } from './decode-all.ts';
import type { ObjectCodec } from './object-codec.ts';
import { PageReader } from './page-reader.ts';
import type { WatchCache } from './watch-cache.ts';

export interface ListQuery {
  /** the prefix of a resource (`/registry/pods/`) or of one of its namespaces (`/registry/pods/default/`) */
  readonly prefix: string;
  /** 0 for no limit */
  readonly limit: number;
  readonly continue: string;
  /** undefined means the latest version, and 0 means any version; `match` says how to interpret other values */
  readonly resourceVersion: number | undefined;
  readonly match: 'Exact' | 'NotOlderThan' | undefined;
  /** default: selects everything */
  readonly selects?: (item: Selectable) => boolean;
}

export interface ListResult {
  readonly items: readonly CachedObject[];
  readonly revision: number;
  /** the token for the next page; '' at the end */
  readonly continue: string;
  readonly remainingItemCount: number | undefined;
}

/** The cached objects for a list request without a selector, up to its limit. */
interface Found {
  readonly items: readonly CachedObject[];
  /** the number of remaining objects that did not fit on this page */
  readonly rest: number;
}

/** the maximum number of cached results */
const foundMax = 32;

/** how long a request waits for the cache to reach the required resourceVersion */
const freshnessTimeoutMs = 3_000;
/** how long the first list request for a resource waits for the cache to be filled */
const fillingTimeoutMs = 500;

const expiredContinue =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list without ' +
  'the continue parameter, or use the continue token in this response to retrieve the remainder of the results. ' +
  'Continuing with the provided token results in an inconsistent list - objects that were created, modified, or ' +
  'deleted between the time the first chunk was returned and now may show up in the list.';
const expiredVersion = 'The resourceVersion for the provided list is too old.';

/** Serves list requests from the watch cache if the cache is recent enough, and otherwise from the store. */
export class ListReader {
  readonly #client: EtcdClient;
  readonly #pages: PageReader;
  readonly #cache: WatchCache;
  readonly #fresh: FreshRevision;

  readonly #codec: ObjectCodec | undefined;
  /**
   * Recent results, kept until they are garbage collected. Returning the same array of items again lets us reuse its
   * encoded form.
   */
  readonly #found = new Map<string, WeakRef<Found>>();
  #foundAt = -1;

  constructor(client: EtcdClient, cache: WatchCache, fresh: FreshRevision, codec?: ObjectCodec) {
    this.#codec = codec;
    this.#client = client;
    this.#pages = new PageReader(client);
    this.#cache = cache;
    this.#fresh = fresh;
  }

  async list(query: ListQuery): Promise<ListResult> {
    // A custom resource's cache may not be filled yet.
    // Wait for it, because a watch must be able to continue from the list's version.
    if (this.#codec !== undefined && !this.#cache.ready) await this.#cache.waitFor(0, fillingTimeoutMs);
    if (query.continue !== '') return this.#nextPage(query);
    const { resourceVersion: wanted, match } = query;
    if (wanted !== undefined && wanted > 0) {
      // A request that has a `limit` and a resourceVersion, but no `match`, is treated as `Exact`.
      if (match === 'Exact' || (match === undefined && query.limit > 0)) return this.#atVersion(query, wanted);
      await this.reach(wanted);
      return this.#fromCache(query);
    }
    if (wanted === 0 && this.#cache.ready) return this.#fromCache(query);
    if (wanted === undefined && (await this.catchUp())) return this.#fromCache(query);
    return this.#fromStore(query, query.prefix, 0);
  }

  /** Returns all objects below `prefix`, with all acknowledged writes. */
  async latest(prefix: string): Promise<readonly CachedObject[]> {
    return (await this.list({ prefix, limit: 0, continue: '', resourceVersion: undefined, match: undefined })).items;
  }

  /** Waits until the cache has reached `revision`. If that takes too long, the error names the version `asked` for. */
  async reach(revision: number, asked = revision): Promise<void> {
    if (await this.#cache.waitFor(revision, freshnessTimeoutMs)) return;
    throw newTooLargeResourceVersion(String(asked), String(this.#cache.revision));
  }

  /** Resolves with true once the cache has all writes that were acknowledged before this call. */
  async catchUp(): Promise<boolean> {
    if (!this.#cache.ready || !(await this.#client.progressIsOrdered())) return false;
    const revision = await this.#fresh.get();
    return this.#cache.waitFor(revision, freshnessTimeoutMs);
  }

  /**
   * Waits until the cache is current. With an old etcd, whose watch progress notifications are unreliable, it checks
   * this by listing the objects in the store.
   */
  async catchUpOrFail(): Promise<void> {
    if (await this.catchUp()) return;
    const { revision } = await this.#client.range({
      key: this.#cache.prefix,
      rangeEnd: prefixEnd(this.#cache.prefix),
      countOnly: true,
    });
    if (await this.#client.progressIsOrdered()) {
      if (await this.#cache.waitFor(revision, freshnessTimeoutMs)) return;
    } else if (await this.#holdsAllOfStore()) return;
    const why = 'the watch cache could not catch up with the store in time; try again';
    throw new StatusError(503, 'ServiceUnavailable', why, { retryAfterSeconds: 1 });
  }

  /**
   * True once the cache has reached the highest modRevision of the stored keys under the prefix. Used for stores
   * without reliable progress notifications.
   */
  async #holdsAllOfStore(): Promise<boolean> {
    if (!(await this.#cache.waitFor(0, freshnessTimeoutMs))) return false;
    const items = await this.latest(this.#cache.prefix);
    const newest = items.reduce((max, item) => Math.max(max, item.modRevision), 0);
    return this.#cache.waitFor(newest, freshnessTimeoutMs);
  }

  #fromCache(query: ListQuery): ListResult | Promise<ListResult> {
    const unreadable = this.#cache.unreadable(query.prefix);
    if (unreadable !== undefined) throw unreadable;
    if (query.selects !== undefined) return this.#selectInSlices(query, query.selects);
    const { items, rest } = this.#findOnce(query);
    return this.#page(query, items, this.#cache.revision, rest > 0, rest);
  }

  /**
   * Filters the cached objects, and regularly yields to the event loop. It works on a copy, so writes during those
   * pauses do not affect the result.
   */
  async #selectInSlices(query: ListQuery, selects: (item: Selectable) => boolean): Promise<ListResult> {
    const { revision } = this.#cache;
    const all = [...this.#cache.range(query.prefix)];
    const items: CachedObject[] = [];
    const slices = new Slices();
    for (const entry of all) {
      if (slices.isOver) await slices.next();
      if (!selects(entry)) continue;
      if (query.limit > 0 && items.length === query.limit) {
        return this.#page(query, items, revision, true, all.length - items.length);
      }
      items.push(entry);
    }
    return this.#page(query, items, revision, false, 0);
  }

  /**
   * Caches the results of list requests that have no selector, because many clients request the same list and it rarely
   * changes.
   */
  #findOnce(query: ListQuery): Found {
    const { changes } = this.#cache;
    if (this.#foundAt !== changes || this.#found.size >= foundMax) this.#found.clear();
    this.#foundAt = changes;
    const what = `${query.limit} ${query.prefix}`;
    let found = this.#found.get(what)?.deref();
    if (found === undefined) {
      found = this.#find(query);
      this.#found.set(what, new WeakRef(found));
    }
    return found;
  }

  #find({ limit, prefix }: ListQuery): Found {
    const items: CachedObject[] = [];
    for (const entry of this.#cache.range(prefix)) {
      // count the remaining objects without visiting them
      if (limit > 0 && items.length === limit) return { items, rest: this.#cache.count(prefix) - items.length };
      items.push(entry);
    }
    return { items, rest: 0 };
  }

  async #nextPage(query: ListQuery): Promise<ListResult> {
    const { resourceVersion } = query;
    if (resourceVersion !== undefined && resourceVersion > 0) {
      throw new StatusError(400, 'BadRequest', 'specifying resource version is not allowed when using continue');
    }
    const token = decodeContinue(query.continue);
    const from = query.prefix + token.start;
    if (token.revision < 0) return this.#fromStore(query, from, 0);
    try {
      return await this.#fromStore(query, from, token.revision);
    } catch (error) {
      if (!(error instanceof EtcdError) || error.kind !== 'compacted') throw error;
      const expired = newExpired(expiredContinue);
      expired.status.metadata = { continue: encodeContinue({ revision: -1, start: token.start }) };
      throw expired;
    }
  }

  async #atVersion(query: ListQuery, revision: number): Promise<ListResult> {
    try {
      // cap the revision, because a larger one may not fit the store's int64
      return await this.#fromStore(query, query.prefix, Math.min(revision, Number.MAX_SAFE_INTEGER));
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      if (error.kind === 'compacted') throw newExpired(expiredVersion);
      if (error.kind === 'future-revision') {
        throw newTooLargeResourceVersion(String(revision), String(this.#cache.revision), 0);
      }
      throw error;
    }
  }

  async #fromStore(query: ListQuery, from: string, atRevision: number): Promise<ListResult> {
    const { limit, selects } = query;
    const rangeEnd = prefixEnd(query.prefix);
    const items: CachedObject[] = [];
    let revision = atRevision;
    let key = from;
    for (;;) {
      const wanted = limit > 0 && selects === undefined ? limit - items.length : undefined;
      const page = await this.#pages.read({ key, rangeEnd, limit: wanted, revision });
      if (revision === 0) revision = page.revision;
      let taken = 0;
      const decoded = await this.#decode(page.kvs);
      const slices = new Slices();
      for (const entry of decoded) {
        if (selects !== undefined && slices.isOver) await slices.next();
        if (limit > 0 && items.length === limit) break;
        taken++;
        if (selects === undefined || selects(entry)) items.push(entry);
      }
      const full = limit > 0 && items.length === limit;
      const rest = page.count - taken;
      if (rest <= 0 || full) return this.#page(query, items, revision, rest > 0, rest);
      key = `${page.kvs.at(-1)?.key ?? ''}\0`;
    }
  }

  /** Takes unchanged objects from the cache, and decodes only the others. */
  async #decode(kvs: readonly KeyValue[]): Promise<CachedObject[]> {
    const known = kvs.map((kv) => this.#cache.decoded(kv));
    const missing = kvs.filter((_, i) => known[i] === undefined);
    const decoded = this.#codec ? await decodeAll(missing, this.#codec) : missing.map((kv) => CachedObject.decode(kv));
    let next = 0;
    return known.map((cached) => cached ?? decoded[next++]!);
  }

  #page(query: ListQuery, items: readonly CachedObject[], revision: number, more: boolean, rest: number): ListResult {
    const last = items.at(-1);
    if (!more || last === undefined) return { items, revision, continue: '', remainingItemCount: undefined };
    return {
      items,
      revision,
      continue: encodeContinue({ revision, start: `${last.key.slice(query.prefix.length)}\0` }),
      // With a selector, the number of remaining matches is unknown.
      remainingItemCount: query.selects === undefined ? rest : undefined,
    };
  }
}
