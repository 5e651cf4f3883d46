import { systemClock, type Clock } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { Slices } from '../../base/time/slices.ts';
import { Waiters } from '../../base/time/waiters.ts';
import { type CacheSubscriber, CacheSubscribers } from './cache-subscribers.ts';
import { CachedObject } from './cached-object.ts';
import {
  EtcdError,
  prefixEnd,
  UnreadableError,
  type EtcdClient,
  type KeyValue,
  type StoreEvent,
  type StoreWatch,
} from './etcd-client.ts';
import { EventRing, type CacheEvent } from './event-ring.ts';
import { decodeReadable, type DecodedObjects } from './decode-all.ts';
import type { ObjectCodec } from './object-codec.ts';
import { OrderedMap } from './ordered-map.ts';
import { PageReader } from './page-reader.ts';

/** How many recent events each resource's cache keeps, so that watches can resume. */
const watchCacheEventsMax = 10_000;
const retryDelayMs = 200;
const retryDelayMsMax = 10_000;
const progressRetryMs = 100;
/** A batch of events above this size is decoded in time slices, so that it does not block the event loop. */
const longBatchBytes = 1024 * 1024;

export interface WatchCacheOptions {
  readonly client: EtcdClient;
  /** for example `/registry/pods/` */
  readonly prefix: string;
  readonly clock?: Clock;
  readonly log?: Log;
  readonly eventsMax?: number;
  readonly codec?: ObjectCodec;
}

interface Waiter {
  readonly revision: number;
  readonly resolve: () => void;
}

/**
 * Caches all objects below a prefix, using one watch of the store. Also keeps recent events, so that watches can
 * resume.
 *
 * Invariant: `#entries` is the state of the prefix at `#revision`, and `#revision` never decreases.
 */
export class WatchCache {
  readonly #client: EtcdClient;
  readonly #pages: PageReader;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #eventsMax: number;
  readonly #codec: ObjectCodec | undefined;
  /** increases whenever the store's watch ends, so that its batches that still wait to be decoded are ignored */
  #filling = 0;
  /** resolves when all earlier batches of events are applied; the next batch waits for it, to keep the order */
  #earlier: Promise<void> = Promise.resolve();
  #waitingBatches = 0;
  #entries = new OrderedMap<CachedObject>();
  #ring: EventRing;
  #revision = 0;
  #changes = 0;
  #ready = false;
  #stopped = false;
  #watch: StoreWatch | undefined;
  readonly #subscribers = new CacheSubscribers();
  readonly #waiters = new Set<Waiter>();
  readonly #readyWaiters = new Waiters();
  /**
   * the keys that could not be decrypted or decoded, with the reason. Lists must report them, not silently omit them
   */
  readonly #unreadable = new Map<string, string>();
  #retries = 0;
  /** when the current series of failed lists began */
  #failingSinceMs = 0;
  #cancelTimer: (() => void) | undefined;
  #cancelProgress: (() => void) | undefined;
  /** callers that wait for the same revision share a progress request */
  #lastAwaited = 0;

  constructor(options: WatchCacheOptions) {
    this.#client = options.client;
    this.#pages = new PageReader(options.client);
    this.#prefix = options.prefix;
    this.#clock = options.clock ?? systemClock;
    this.#log = options.log ?? silentLog;
    this.#eventsMax = options.eventsMax ?? watchCacheEventsMax;
    this.#ring = new EventRing(this.#eventsMax, 0);
    this.#codec = options.codec;
  }

  get prefix(): string {
    return this.#prefix;
  }

  get ready(): boolean {
    return this.#ready;
  }

  get revision(): number {
    return this.#revision;
  }

  /** a counter that increases whenever the cached objects change */
  get changes(): number {
    return this.#changes;
  }

  /** the error for objects below `prefix` that could not be decrypted or decoded; undefined if there are none */
  unreadable(prefix: string): UnreadableError | undefined {
    if (this.#unreadable.size === 0) return undefined;
    const [first, ...others] = [...this.#unreadable]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, why]) => ({ key, why }));
    return first && new UnreadableError([first, ...others]);
  }

  get size(): number {
    return this.#entries.size;
  }

  start(): void {
    void this.#fill();
  }

  stop(): void {
    this.#stopped = true;
    this.#ready = false;
    this.#watch?.cancel();
    this.#cancelTimer?.();
    this.#cancelProgress?.();
    this.#subscribers.reset();
  }

  get(key: string): CachedObject | undefined {
    return this.#entries.get(key);
  }

  /** Returns the cached object if it has this revision, so that the caller need not decode the value. */
  decoded({ key, modRevision }: KeyValue): CachedObject | undefined {
    const cached = this.#entries.get(key);
    return cached?.modRevision === modRevision ? cached : undefined;
  }

  /** Yields objects in the order of their keys. Consume the generator before the next turn of the event loop. */
  range(prefix: string): Generator<CachedObject> {
    return this.#entries.range(prefix);
  }

  /** Returns the number of objects whose keys begin with `prefix`. */
  count(prefix: string): number {
    return this.#entries.count(prefix);
  }

  /** Returns the events after `revision`; undefined if some of them are no longer kept. */
  since(revision: number): CacheEvent[] | undefined {
    return this.#ring.since(revision);
  }

  /** Call it periodically. See `EventRing.age`. */
  age(): void {
    this.#ring.age();
    this.#retryUnreadable().catch(() => {}); // the object is still unreadable
  }

  /** Lists again if an object has become readable, because its encryption key was added to the configuration. */
  async #retryUnreadable(): Promise<void> {
    if (this.#unreadable.size === 0) return;
    const key = [...this.#unreadable.keys()][this.#retries++ % this.#unreadable.size] ?? '';
    const { kvs } = await this.#pages.read({ key, rangeEnd: `${key}\0`, revision: 0 });
    for (const kv of kvs) CachedObject.decode(kv);
    if (this.#ready && this.#unreadable.has(key)) this.#refill(new Error(`${key} is readable again`));
  }

  /** the oldest version a watch may resume from */
  get oldestResumable(): number {
    return this.#ring.completeAfter;
  }

  /** with `key`, the subscriber gets only events of this object */
  subscribe(subscriber: CacheSubscriber, key?: string): () => void {
    return this.#subscribers.add(subscriber, key);
  }

  announceProgress(): void {
    this.#subscribers.progress();
  }

  /** Resolves with true once the cache has reached `revision`, and with false after the timeout. */
  async waitFor(revision: number, timeoutMs: number): Promise<boolean> {
    const deadline = this.#clock.monotonicMs() + timeoutMs;
    if (!this.#ready) await this.#readyWaiters.wait(timeoutMs, this.#clock);
    if (!this.#ready) return false;
    if (this.#revision >= revision) return true;
    return new Promise((resolve) => {
      const waiter: Waiter = { revision, resolve: () => done(true) };
      const cancel = this.#clock.after(deadline - this.#clock.monotonicMs(), () => done(false));
      const done = (reached: boolean): void => {
        cancel();
        this.#waiters.delete(waiter);
        resolve(reached);
      };
      this.#waiters.add(waiter);
      if (revision !== this.#lastAwaited || this.#waiters.size === 1) this.#askProgress();
      this.#lastAwaited = revision;
    });
  }

  /** Repeats progress requests while callers wait, because a response is lost if its connection breaks. */
  #askProgress(): void {
    if (this.#stopped) return;
    this.#watch?.requestProgress();
    this.#cancelProgress ??= this.#clock.after(progressRetryMs, () => {
      this.#cancelProgress = undefined;
      if (this.#waiters.size > 0) this.#askProgress();
    });
  }

  async #fill(isRetry = false): Promise<void> {
    const startedMs = this.#clock.monotonicMs();
    if (!isRetry) this.#failingSinceMs = startedMs;
    try {
      this.#unreadable.clear();
      const { entries, revision } = await this.#list();
      if (this.#stopped) return;
      this.#entries = entries;
      this.#changes++;
      this.#ring = new EventRing(this.#eventsMax, revision);
      const filling = this.#filling;
      this.#watch = this.#client.watch(this.#prefix, revision + 1, {
        events: (events, upTo) => this.#receive(events, upTo, filling),
        progress: (upTo) => this.#receive([], upTo, filling),
        closed: (error) => this.#refill(error),
      });
      this.#ready = true;
      this.#advance(revision);
      this.#readyWaiters.wakeAll();
    } catch (error) {
      if (this.#stopped) return;
      if (!isRetry) this.#log.warn({ prefix: this.#prefix, error: messageOf(error) }, 'cannot list objects; retrying');
      if (error instanceof EtcdError) return this.#refill(error);
      // Pause 20 times as long as the attempt took, because each attempt calls the conversion webhook for all objects.
      // Also back off while no request waits, because the webhook may be gone for good.
      const nowMs = this.#clock.monotonicMs();
      const delayMs = Math.min(retryDelayMs + 20 * (nowMs - startedMs), retryDelayMsMax);
      this.#refill(error, delayMs, nowMs + Math.min(nowMs - this.#failingSinceMs, retryDelayMsMax));
    }
  }

  async #list(): Promise<{ entries: OrderedMap<CachedObject>; revision: number }> {
    const entries = new OrderedMap<CachedObject>();
    const rangeEnd = prefixEnd(this.#prefix);
    let key = this.#prefix;
    let revision = 0;
    const slices = new Slices(this.#clock);
    for (;;) {
      const page = await this.#pages.read({ key, rangeEnd, revision });
      if (revision === 0) revision = page.revision;
      const converted = this.#codec && (await decodeReadable(page.kvs, this.#codec, this.#clock));
      for (const kv of page.kvs) {
        this.#decodeInto(entries, kv, converted);
        if (slices.isOver) await slices.next();
      }
      if (!page.more || this.#stopped) return { entries, revision };
      key = `${page.kvs.at(-1)?.key ?? ''}\0`;
    }
  }

  /** Decodes an object into `entries`. An unreadable one is skipped and recorded, so that the others stay usable. */
  #decodeInto(entries: OrderedMap<CachedObject>, kv: KeyValue, decoded?: DecodedObjects): CachedObject | undefined {
    try {
      const entry = decoded?.get(kv) ?? this.decoded(kv) ?? CachedObject.decode(kv);
      entries.set(kv.key, entry);
      this.#unreadable.delete(kv.key);
      return entry;
    } catch (error) {
      if (error instanceof UnreadableError) this.#unreadable.set(kv.key, error.message);
      this.#log.error({ key: kv.key, revision: kv.modRevision, err: error }, 'cannot decode a stored object');
      return undefined;
    }
  }

  /** Lists again after `delayMs`. Before `idleUntilMs`, it does so only if a caller waits for the cache. */
  #refill(error: unknown, delayMs = retryDelayMs, idleUntilMs = -Infinity): void {
    this.#filling++;
    this.#watch?.cancel();
    this.#watch = undefined;
    if (this.#stopped) return;
    const wasReady = this.#ready;
    this.#ready = false;
    if (wasReady) {
      const kind = error instanceof EtcdError ? error.kind : 'other';
      this.#log.warn({ prefix: this.#prefix, kind, err: error }, 'watch of the store ended; listing again');
      this.#subscribers.reset();
    }
    const retry = (): void => {
      if (this.#readyWaiters.size > 0 || this.#clock.monotonicMs() >= idleUntilMs) void this.#fill(!wasReady);
      else this.#cancelTimer = this.#clock.after(retryDelayMs, retry);
    };
    this.#cancelTimer = this.#clock.after(wasReady ? 0 : delayMs, retry);
  }

  #receive(events: readonly StoreEvent[], upTo: number, filling: number): void {
    const isLong = events.length > 1 && events.reduce((sum, { kv }) => sum + kv.value.length, 0) > longBatchBytes;
    if (this.#codec === undefined && !isLong && this.#waitingBatches === 0) {
      if (events.length > 0) this.#apply(events, upTo);
      else this.#advance(upTo);
      return;
    }
    this.#waitingBatches++;
    this.#earlier = this.#earlier
      .then(() => this.#decodeAndApply(events, upTo, filling))
      .finally(() => this.#waitingBatches--);
  }

  /** Decodes the objects of a batch asynchronously, and then applies its events in order. */
  async #decodeAndApply(events: readonly StoreEvent[], upTo: number, filling: number): Promise<void> {
    if (this.#stopped || filling !== this.#filling) return;
    try {
      const puts = events.filter(({ type }) => type === 'put').map(({ kv }) => kv);
      const objects = await decodeReadable(puts, this.#codec, this.#clock);
      if (filling === this.#filling) this.#apply(events, upTo, objects);
    } catch (error) {
      if (filling === this.#filling) this.#refill(error);
    }
  }

  #apply(events: readonly StoreEvent[], upTo: number, decoded?: DecodedObjects): void {
    if (this.#stopped) return;
    for (const event of events) {
      const revision = event.kv.modRevision;
      if (revision <= this.#revision) continue;
      const change = this.#change(event, revision, decoded);
      if (change === undefined) continue;
      this.#changes++;
      this.#ring.push(change);
      this.#subscribers.event(change);
    }
    this.#advance(upTo);
  }

  #change(event: StoreEvent, revision: number, decoded?: DecodedObjects): CacheEvent | undefined {
    const previous = this.#entries.get(event.kv.key);
    if (event.type === 'delete') {
      this.#unreadable.delete(event.kv.key);
      if (previous === undefined) return undefined;
      this.#entries.delete(event.kv.key);
      return { type: 'DELETED', revision, current: previous.deletedAt(revision), previous };
    }
    const current = this.#decodeInto(this.#entries, event.kv, decoded);
    return current && { type: previous ? 'MODIFIED' : 'ADDED', revision, current, previous };
  }

  #advance(revision: number): void {
    if (revision > this.#revision) this.#revision = revision;
    for (const waiter of this.#waiters) if (waiter.revision <= this.#revision) waiter.resolve();
  }
}
