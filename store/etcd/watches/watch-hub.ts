import type { Clock } from '../../../base/clock.ts';
import type { Change } from '../../mvcc/history.ts';
import type { KeyRange } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { StoreEvent } from '../../mvcc/types.ts';
import { WatcherIndex } from './watcher-index.ts';

export interface WatchOptions {
  readonly range: KeyRange;
  /** the first revision to report; 0 for new events only */
  readonly startRevision: number;
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
}

/** The stream that receives a watcher's events. Several watchers can share one stream. */
export interface WatchOutlet {
  /**
   * Returns false if the transport's buffer is full. The hub then waits for `drained` before it sends more. If
   * `continues` is true, the outlet must keep the events until a later call completes their revision.
   */
  deliver(watcher: Watcher, events: readonly StoreEvent[], revision: number, continues: boolean): boolean;
  /** called when the watcher's next revision has been compacted; the hub then removes the watcher */
  compacted(watcher: Watcher, compactRevision: number): void;
  /** called after `requestProgress`, once all watchers of the outlet have received all events up to `revision` */
  progress(revision: number): void;
  drained(): Promise<void>;
}

export class Watcher {
  readonly options: WatchOptions;
  readonly outlet: Outlet;
  /** the next revision to report. It is not advanced while the watcher is synced, and may be a future revision */
  next: number;
  /** the first sub-revision of `next` that the hub has not read for this watcher */
  nextSub = 0;
  /** true if the outlet keeps some events of revision `next` */
  isPartial = false;
  /** synced watchers get each commit; others catch up from the history */
  synced = false;
  closed = false;
  /** true if the watcher got events since the last periodic progress check, so it needs no progress notification */
  busy = false;

  constructor(outlet: Outlet, options: WatchOptions, next: number) {
    this.outlet = outlet;
    this.options = options;
    this.next = next;
  }

  wants({ type }: Pick<StoreEvent, 'type'>): boolean {
    const { noPut, noDelete } = this.options;
    return type === 0 ? !noPut : !noDelete;
  }
}

/** The watchers of a stream, and the state of its buffer. */
export class Outlet {
  readonly sink: WatchOutlet;
  readonly watchers = new Set<Watcher>();
  readonly lagging = new Set<Watcher>();
  blocked = false;
  closed = false;
  progressWanted = false;

  constructor(sink: WatchOutlet) {
    this.sink = sink;
  }
}

/** the maximum number of commits to scan for lagging watchers in one turn of the event loop */
const feedCommitsMax = 2000;
/** a revision with more changes is read in slices of this size, one per turn of the event loop */
const defaultSliceChanges = 5000;
/** the approximate size of a response for a lagging watcher; the events of one revision are never split */
const feedBytesMax = 1024 * 1024;
/** the approximate limit of bytes sent to all lagging watchers in one turn of the event loop */
const turnBytesMax = 4 * 1024 * 1024;

const eventBytes = (event: StoreEvent): number =>
  event.kv.key.length + event.kv.value.length + (event.prevKv?.value.length ?? 0) + 64;

/** The missed events that a lagging watcher gets in one turn of the event loop. */
interface Missed {
  readonly events: StoreEvent[];
  bytes: number;
  /** the revision at which this watcher reached the size limit */
  until?: number;
}

/**
 * Sends events to all watchers of a member. It buffers no events: for a slow watcher it reads them again from the
 * store's history. So a slow watcher costs no memory and delays no other watcher. All events of a revision are sent
 * together.
 */
export class WatchHub {
  readonly #store: () => MvccStore;
  readonly #clock: Clock;
  readonly #sliceChanges: number;
  readonly #synced = new WatcherIndex<Watcher>();
  /** lagging watchers, in the round-robin order in which they are served */
  readonly #lagging = new Set<Watcher>();
  #feeding = false;
  #servesOldest = false;
  #outlets = new Set<Outlet>();
  /** synced watchers have all events up to this revision */
  #seen: number;

  constructor(store: () => MvccStore, clock: Clock, sliceChanges = defaultSliceChanges) {
    this.#sliceChanges = sliceChanges;
    this.#store = store;
    this.#clock = clock;
    this.#seen = store().revision;
  }

  get watcherCount(): number {
    let count = 0;
    for (const outlet of this.#outlets) count += outlet.watchers.size;
    return count;
  }

  get laggingCount(): number {
    return this.#lagging.size;
  }

  get revision(): number {
    return this.#seen;
  }

  open(sink: WatchOutlet): Outlet {
    const outlet = new Outlet(sink);
    this.#outlets.add(outlet);
    return outlet;
  }

  close(outlet: Outlet): void {
    outlet.closed = true;
    for (const watcher of outlet.watchers) this.cancel(watcher);
    this.#outlets.delete(outlet);
  }

  /** Adds a watcher. It may get events in the same turn of the event loop, but never during this call. */
  watch(outlet: Outlet, options: WatchOptions): Watcher {
    const { startRevision } = options;
    const watcher = new Watcher(outlet, options, startRevision > 0 ? startRevision : this.#seen + 1);
    if (outlet.closed) return watcher; // the stream may have ended while this request was waiting
    outlet.watchers.add(watcher);
    if (watcher.next > this.#seen) this.#sync(watcher);
    else this.#lag(watcher);
    return watcher;
  }

  cancel(watcher: Watcher): void {
    watcher.closed = true;
    this.#unsync(watcher);
    this.#lagging.delete(watcher);
    watcher.outlet.lagging.delete(watcher);
    watcher.outlet.watchers.delete(watcher);
    this.#maybeProgress(watcher.outlet);
  }

  /** Requests a call of `progress`, in order with the events, once all watchers of the outlet are up to date. */
  requestProgress(outlet: Outlet): void {
    outlet.progressWanted = true;
    this.#maybeProgress(outlet);
  }

  /** true if the watcher has received all events up to the hub's revision */
  isCurrent(watcher: Watcher): boolean {
    return watcher.synced && watcher.next <= this.#seen + 1 && !watcher.outlet.blocked;
  }

  /** Call it after new commits. */
  notify(): void {
    const store = this.#store();
    if (store.revision === this.#seen) return;
    const first = this.#seen + 1;
    const found = new Map<Watcher, StoreEvent[]>();
    if (!this.#synced.isEmpty) {
      for (let r = first; r <= store.revision; r++) {
        const changes = store.changesAt(r, 0, this.#sliceChanges + 1);
        if (changes.length > this.#sliceChanges) return this.catchUp();
        for (const change of changes) {
          this.#synced.visit(change.name, (watcher) => addEvent(found, watcher, change, r));
        }
      }
    }
    this.#seen = store.revision;
    for (const [watcher, events] of found) this.#deliverNew(watcher, events, first);
    for (const outlet of this.#outlets) this.#maybeProgress(outlet);
  }

  /** Lets all watchers read the new revisions from the history. Call it after the store is restored from a snapshot. */
  catchUp(): void {
    for (const outlet of this.#outlets) {
      for (const watcher of outlet.watchers) {
        if (!watcher.synced) continue;
        this.#unsync(watcher);
        watcher.next = Math.max(watcher.next, this.#seen + 1);
      }
    }
    this.#seen = this.#store().revision;
    for (const outlet of this.#outlets) {
      for (const watcher of outlet.watchers) {
        if (watcher.next > this.#seen) this.#sync(watcher);
        else this.#lag(watcher);
      }
      // if the outlet has no lagging watchers, nothing else would trigger its progress notification
      this.#maybeProgress(outlet);
    }
  }

  #deliverNew(watcher: Watcher, events: readonly StoreEvent[], first: number): void {
    if (watcher.closed) return;
    const { outlet } = watcher;
    // Send a large batch of commits in slices, as to a lagging watcher: one message could exceed the client's limit.
    const isLong = first < this.#seen && events.reduce((sum, event) => sum + eventBytes(event), 0) > feedBytesMax;
    if (outlet.blocked || isLong) {
      this.#unsync(watcher);
      watcher.next = Math.max(watcher.next, first);
      this.#lag(watcher);
      return;
    }
    this.#deliver(watcher, events, this.#seen);
  }

  #deliver(watcher: Watcher, events: readonly StoreEvent[], revision: number): void {
    const { outlet } = watcher;
    watcher.busy = true;
    watcher.isPartial = watcher.nextSub > 0;
    if (outlet.sink.deliver(watcher, events, revision, watcher.isPartial)) return;
    outlet.blocked = true;
    void this.#resumeWhenDrained(outlet);
  }

  async #resumeWhenDrained(outlet: Outlet): Promise<void> {
    await outlet.sink.drained();
    outlet.blocked = false;
    this.#feedSoon();
    this.#maybeProgress(outlet);
  }

  #sync(watcher: Watcher): void {
    watcher.synced = true;
    this.#synced.add(watcher);
  }

  #unsync(watcher: Watcher): void {
    if (!watcher.synced) return;
    watcher.synced = false;
    this.#synced.delete(watcher);
  }

  #lag(watcher: Watcher): void {
    this.#lagging.add(watcher);
    watcher.outlet.lagging.add(watcher);
    this.#feedSoon();
  }

  #feedSoon(): void {
    if (this.#feeding || this.#lagging.size === 0) return;
    this.#feeding = true;
    this.#clock.soon(() => {
      this.#feeding = false;
      if (this.#feed()) this.#feedSoon();
    });
  }

  /**
   * Sends a slice of the history to all lagging watchers whose next revision is in that slice.
   * They share one scan, because thousands can reconnect at once after a failover.
   * Returns false if no watcher can receive events now.
   */
  #feed(): boolean {
    const store = this.#store();
    const missed = new Map<Watcher, Missed>();
    const index = new WatcherIndex<Watcher>();
    const first = this.#nextToServe();
    if (first === undefined) return false;
    const { next: from, nextSub: sub } = first;
    this.#servesOldest = !this.#servesOldest;
    const until = sub > 0 ? from : Math.min(this.#seen, from + feedCommitsMax - 1);
    for (const watcher of this.#lagging) {
      const { outlet, next } = watcher;
      if (outlet.blocked) continue;
      if (next < store.compactRevision) {
        // report the compaction first: `cancel` can trigger a progress notification, which would wrongly tell the
        // client that this watcher is up to date
        outlet.sink.compacted(watcher, store.compactRevision);
        this.cancel(watcher);
        continue;
      }
      if (next < from || next > until || watcher.nextSub !== sub) continue;
      missed.set(watcher, { events: [], bytes: 0 });
      index.add(watcher);
    }
    const end = this.#gather(index, missed, first, until);
    for (const [watcher, { events, until: enough = end.revision }] of missed) {
      if (watcher.next > enough || watcher.closed || watcher.outlet.blocked) continue;
      watcher.nextSub = end.nextSub;
      this.#advance(watcher, events, enough);
    }
    return true;
  }

  /**
   * Returns the watcher at which the next scan starts, if any can receive events. Scans alternate between the next
   * watcher in turn, so that none starves, and the one that lags most, so that it joins the others.
   */
  #nextToServe(): Watcher | undefined {
    let oldest: Watcher | undefined;
    for (const watcher of this.#lagging) {
      if (watcher.outlet.blocked) continue;
      if (!this.#servesOldest) return watcher;
      if (oldest === undefined || watcher.next < oldest.next) oldest = watcher;
    }
    return oldest;
  }

  /**
   * Collects missed events, up to `feedBytesMax` per watcher and `turnBytesMax` in total. Returns the last revision
   * that it read, and the sub-revision at which that continues, or 0. A slice of a large revision has its own scan.
   */
  #gather(index: WatcherIndex<Watcher>, missed: ReadonlyMap<Watcher, Missed>, first: Watcher, until: number) {
    const store = this.#store();
    let bytes = 0;
    let count = 0;
    for (let r = first.next; r <= until; r++) {
      const changes = store.changesAt(r, first.nextSub, this.#sliceChanges + 1);
      const nextSub = changes[this.#sliceChanges]?.sub ?? 0;
      if (nextSub > 0 && r > first.next) return { revision: r - 1, nextSub: 0 };
      const full = new Set<Watcher>();
      for (const change of changes.slice(0, this.#sliceChanges)) {
        index.visit(change.name, (watcher) => {
          if (r < watcher.next || !watcher.wants(change)) return;
          const slice = missed.get(watcher)!;
          slice.events.push(change.event);
          slice.bytes += eventBytes(change.event);
          bytes += eventBytes(change.event);
          if (slice.bytes >= feedBytesMax) full.add(watcher);
        });
      }
      for (const watcher of full) {
        missed.get(watcher)!.until = r;
        index.delete(watcher);
      }
      count += changes.length;
      if (bytes >= turnBytesMax || count >= this.#sliceChanges || index.isEmpty) return { revision: r, nextSub };
    }
    return { revision: until, nextSub: 0 };
  }

  #advance(watcher: Watcher, events: readonly StoreEvent[], until: number): void {
    const { outlet } = watcher;
    watcher.next = watcher.nextSub > 0 ? until : until + 1;
    this.#lagging.delete(watcher);
    if (watcher.next <= this.#seen) this.#lagging.add(watcher);
    else {
      outlet.lagging.delete(watcher);
      this.#sync(watcher);
    }
    if (events.length > 0 || (watcher.isPartial && watcher.nextSub === 0)) this.#deliver(watcher, events, until);
    this.#maybeProgress(outlet);
  }

  #maybeProgress(outlet: Outlet): void {
    if (!outlet.progressWanted || outlet.blocked || outlet.lagging.size > 0) return;
    for (const watcher of outlet.watchers) if (watcher.next > this.#seen + 1) return;
    outlet.progressWanted = false;
    outlet.sink.progress(this.#seen);
  }
}

function addEvent(found: Map<Watcher, StoreEvent[]>, watcher: Watcher, change: Change, revision: number): void {
  // a watcher that starts at a future revision gets no events before that revision (etcd issue 20221)
  if (revision >= watcher.next && watcher.wants(change)) found.getOrInsert(watcher, []).push(change.event);
}
