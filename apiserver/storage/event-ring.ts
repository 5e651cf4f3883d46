import { partitionPoint } from '../../base/partition-point.ts';
import type { CachedObject } from './cached-object.ts';

/** A change of an object in the watch cache. */
export interface CacheEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly revision: number;
  /** for DELETED, the object's last state, but with the revision of the deletion */
  readonly current: CachedObject;
  readonly previous: CachedObject | undefined;
}

/** The maximum total stored size of a ring's objects. Without this limit, large objects could fill gigabytes. */
const ringBytesMax = 32 * 1024 * 1024;

/** An event also keeps the previous version in memory, which may be much larger. */
const bytesOf = ({ current, previous }: CacheEvent): number =>
  Math.max(current.storedBytes, previous?.storedBytes ?? 0);

/** The interval at which `EventRing.age` must be called. */
export const agePeriodMs = 15_000;
/** Events expire after 5 periods (75 s), as in kube-apiserver. That is longer than the time between two bookmarks. */
const freshPeriods = 5;
/**
 * A ring keeps up to this many events and bytes even after the events expire, so that watches of quiet resources can
 * resume.
 */
const oldEventsMax = 100;
const oldBytesMax = 512 * 1024;

/**
 * Only this many of the newest events keep their parsed objects, because watches rarely lag further. Older events keep
 * only the JSON (`CachedObject.pack`).
 */
const unpackedEvents = 500;

/**
 * The latest events, oldest first. It holds at most `capacity` events, whose objects total at most `bytesMax` bytes.
 *
 * Example with capacity 3 and start at revision 10: after the events 12, 15, 16, 20 it has 15, 16, 20. `since(12)` is
 * [15, 16, 20]; `since(11)` is undefined, because event 12 is gone.
 */
export class EventRing {
  readonly capacity: number;
  #events: (CacheEvent | undefined)[] = [];
  #head = 0;
  /** the ring has all events after this revision */
  #completeAfter: number;
  readonly #bytesMax: number;
  #bytes = 0;
  /** for each recent call of `age`, the ring's newest revision at that time; oldest first */
  readonly #revisionsAtAge: number[] = [];

  constructor(capacity: number, startRevision: number, bytesMax = ringBytesMax) {
    this.capacity = capacity;
    this.#bytesMax = bytesMax;
    this.#completeAfter = startRevision;
  }

  get completeAfter(): number {
    return this.#completeAfter;
  }

  push(event: CacheEvent): void {
    this.#events.push(event);
    this.#bytes += bytesOf(event);
    while (this.#events.length - this.#head > this.capacity || this.#bytes > this.#bytesMax)
      this.#forgetOldest().current.pack(); // a large object may leave the ring before the code below packs it
    const behind = this.#events.at(-1 - unpackedEvents);
    behind?.previous?.pack();
    behind?.current.pack();
    if (this.#head >= this.capacity) {
      this.#events = this.#events.slice(this.#head);
      this.#head = 0;
    }
  }

  /** Drops expired events. Calls `CachedObject.pack` on replaced and deleted object versions, to save memory. */
  age(): void {
    const packedUpTo = Math.max(this.#revisionsAtAge.at(-1) ?? 0, this.#completeAfter);
    for (const { type, previous, current } of this.since(packedUpTo) ?? []) {
      previous?.pack();
      if (type === 'DELETED') current.pack();
    }
    this.#revisionsAtAge.push(this.#events.at(-1)?.revision ?? this.#completeAfter);
    if (this.#revisionsAtAge.length <= freshPeriods) return;
    const expired = this.#revisionsAtAge.shift() ?? 0;
    while (this.#events.length - this.#head > oldEventsMax || this.#bytes > oldBytesMax) {
      if ((this.#events[this.#head] as CacheEvent).revision > expired) break;
      this.#forgetOldest();
    }
  }

  #forgetOldest(): CacheEvent {
    const oldest = this.#events[this.#head] as CacheEvent;
    this.#completeAfter = oldest.revision;
    this.#bytes -= bytesOf(oldest);
    // free the event now; its slot in the array is removed later, in a batch
    this.#events[this.#head] = undefined;
    this.#head++;
    return oldest;
  }

  /** Returns events after `revision`; undefined if some of them are gone. */
  since(revision: number): CacheEvent[] | undefined {
    if (revision < this.#completeAfter) return undefined;
    const events = this.#events as CacheEvent[];
    return events.slice(partitionPoint(events, (event) => event.revision <= revision, this.#head));
  }
}
