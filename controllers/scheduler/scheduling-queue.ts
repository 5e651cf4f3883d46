import { backoffMs } from '../../base/time/backoff-ms.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import { isGated, isPodGroup } from './cache/pod-groups.ts';
import type { ClusterEvent } from './framework.ts';
import { Heap } from './heap.ts';

export interface QueueOptions {
  readonly backoffMsFirst?: number;
  readonly backoffMsMax?: number;
  /** how long an unschedulable pod waits for an event before it is retried anyway */
  readonly unschedulableMsMax?: number;
}

/**
 * True if the event may make an unschedulable pod fit. Pods with the same scheduling needs share one such function, so
 * it runs once per event for all of them.
 */
export type QueueingHint = (event: ClusterEvent) => boolean;

/** the most events to record while a pod is in flight. If more arrive, the pod is retried regardless */
const missedEventsMax = 64;

/** An entry of the queue: a pod that needs a node, or a PodGroup, whose pods are scheduled together. */
export type Waiting = Pod | PodGroup;

/** Tells `set` when to try the object again. */
export interface RequeueOptions {
  /** true to try the object again although its own spec has not changed */
  readonly hasNews?: boolean;
  /** true if an attempt to schedule the object has just failed. A new entry then starts in the backoff queue */
  readonly hasFailed?: boolean;
}

interface Entry {
  object: Waiting;
  readonly uid: string;
  /** when it was added, or its last attempt failed. So pods that keep failing cannot starve newer ones */
  queuedMs: number;
  attempts: number;
  place: 'active' | 'backoff' | 'unschedulable' | 'in-flight' | 'gone';
  /** in `unschedulable`: when its last attempt failed; in `backoff`: when its backoff ends */
  atMs: number;
  /** true if the object has changed while it was in flight */
  hasNews: boolean;
  /** decides which events cause a retry of an unschedulable entry; if undefined, all events do */
  wakenBy: QueueingHint | undefined;
  /** identifies the entry's current item in a heap; items with an older ticket are stale */
  ticket: number;
}
interface Ticket {
  readonly entry: Entry;
  readonly ticket: number;
}

const priorityOf = ({ entry }: Ticket): number => entry.object.spec?.priority ?? 0;

/**
 * Pods and PodGroups that wait for nodes, each in one of these sub-queues:
 *
 *     active         tried next: highest priority first, then the longest wait
 *     backoff        failed; tried again after 1 s, 2 s, 4 s … 10 s
 *     unschedulable  fits on no node; waits for a change that may help, or for five minutes
 *
 * A popped pod is "in flight". If it then fits on no node, events that arrived meanwhile can still trigger a retry.
 */
export class SchedulingQueue {
  readonly #entries = new Map<string, Entry>();
  readonly #active = new Heap<Ticket>((a, b) => {
    const x = priorityOf(a);
    const y = priorityOf(b);
    return x === y
      ? a.entry.queuedMs < b.entry.queuedMs || (a.entry.queuedMs === b.entry.queuedMs && a.ticket < b.ticket)
      : x > y;
  });
  readonly #backoff = new Heap<Ticket>((a, b) => a.entry.atMs < b.entry.atMs);
  readonly #options: Required<QueueOptions>;
  #tickets = 0;
  /** for each pod in flight, by uid: the events that arrived during its attempt */
  readonly #missed = new Map<string, ClusterEvent[]>();

  constructor(options: QueueOptions = {}) {
    this.#options = { backoffMsFirst: 1000, backoffMsMax: 10_000, unschedulableMsMax: 300_000, ...options };
  }

  /** Adds or updates an unscheduled pod or a PodGroup. Ignores a pod while it has scheduling gates. */
  set(object: Waiting, nowMs: number, { hasNews = false, hasFailed = false }: RequeueOptions = {}): void {
    const uid = object.metadata?.uid ?? '';
    const known = this.#entries.get(uid);
    if (!isPodGroup(object) && isGated(object)) {
      if (known && known.place !== 'in-flight') this.remove(uid);
      return;
    }
    if (known === undefined) {
      const entry: Entry = {
        object,
        uid,
        queuedMs: nowMs,
        attempts: hasFailed ? 1 : 0,
        place: 'active',
        atMs: hasFailed ? nowMs : 0,
        hasNews: false,
        wakenBy: undefined,
        ticket: 0,
      };
      this.#entries.set(uid, entry);
      if (hasFailed) this.#wake(entry, nowMs);
      else this.#activate(entry);
      return;
    }
    const hasChanged = hasNews || changesDecision(known.object, object);
    known.object = object;
    known.hasNews ||= hasChanged;
    if (hasChanged && known.place === 'unschedulable') this.#wake(known, nowMs);
  }

  has(uid: string): boolean {
    return this.#entries.has(uid);
  }

  remove(uid: string): void {
    const entry = this.#entries.get(uid);
    if (entry) entry.place = 'gone';
    this.#entries.delete(uid);
    this.#missed.delete(uid);
  }

  /** Takes the next pod or group. It is in flight until the caller calls `unschedulable`, `retry` or `remove`. */
  pop(nowMs: number): Waiting | undefined {
    this.#flush(nowMs);
    for (let next = this.#active.pop(); next !== undefined; next = this.#active.pop()) {
      const { entry, ticket } = next;
      if (entry.place !== 'active' || entry.ticket !== ticket) continue;
      entry.place = 'in-flight';
      entry.hasNews = false;
      entry.attempts++;
      this.#missed.set(entry.uid, []);
      return entry.object;
    }
    return undefined;
  }

  /** Requeues a pod that fits on no node; it waits for an event that may help. */
  unschedulable(uid: string, wakenBy: QueueingHint, nowMs: number): void {
    const entry = this.#entries.get(uid);
    if (entry?.place !== 'in-flight') return;
    const missed = this.#missed.get(uid) ?? [];
    this.#missed.delete(uid);
    entry.place = 'unschedulable';
    entry.atMs = nowMs;
    entry.queuedMs = nowMs;
    entry.wakenBy = wakenBy;
    if (entry.hasNews || missed.length > missedEventsMax || missed.some(wakenBy)) this.#wake(entry, nowMs);
  }

  /** Requeues a pod after any other failure, such as a conflict, for a retry after its backoff. */
  retry(uid: string, nowMs: number): void {
    const entry = this.#entries.get(uid);
    if (entry?.place !== 'in-flight') return;
    this.#missed.delete(uid);
    entry.atMs = nowMs;
    entry.queuedMs = nowMs;
    this.#wake(entry, nowMs);
  }

  /** Wakes the pods that the event may help. */
  changed(event: ClusterEvent, nowMs: number): void {
    for (const missed of this.#missed.values()) if (missed.length <= missedEventsMax) missed.push(event);
    const answers = new Map<QueueingHint, boolean>();
    const helps = (wakenBy: QueueingHint): boolean => answers.getOrInsertComputed(wakenBy, () => wakenBy(event));
    for (const entry of this.#entries.values()) {
      if (entry.place === 'unschedulable' && (entry.wakenBy === undefined || helps(entry.wakenBy))) {
        this.#wake(entry, nowMs);
      }
    }
  }

  /** Returns when the next backoff ends, so that a caller knows how long to wait if `pop` returns nothing. */
  nextAtMs(): number | undefined {
    for (let next = this.#backoff.peek(); next !== undefined; next = this.#backoff.peek()) {
      if (next.entry.place === 'backoff' && next.entry.ticket === next.ticket) return next.entry.atMs;
      this.#backoff.pop();
    }
    return undefined;
  }

  counts(): Record<'active' | 'backoff' | 'unschedulable', number> {
    const counts = { active: 0, backoff: 0, unschedulable: 0 };
    for (const { place } of this.#entries.values()) if (place in counts) counts[place as keyof typeof counts]++;
    return counts;
  }

  #backoffMs(entry: Entry): number {
    const { backoffMsFirst, backoffMsMax } = this.#options;
    return backoffMs(Math.max(1, entry.attempts), backoffMsFirst, backoffMsMax);
  }

  /** Moves a pod to the active queue, or to the backoff queue if its backoff has not ended yet. */
  #wake(entry: Entry, nowMs: number): void {
    const untilMs = entry.atMs + this.#backoffMs(entry);
    if (untilMs <= nowMs) {
      this.#activate(entry);
      return;
    }
    entry.place = 'backoff';
    entry.atMs = untilMs;
    entry.ticket = ++this.#tickets;
    this.#backoff.push({ entry, ticket: entry.ticket });
  }

  #activate(entry: Entry): void {
    entry.place = 'active';
    entry.ticket = ++this.#tickets;
    this.#active.push({ entry, ticket: entry.ticket });
  }

  #flush(nowMs: number): void {
    for (let atMs = this.nextAtMs(); atMs !== undefined && atMs <= nowMs; atMs = this.nextAtMs()) {
      const next = this.#backoff.pop();
      if (next) this.#activate(next.entry);
    }
  }

  /** Wakes pods that have waited too long for a change. Call it periodically. */
  flushUnschedulable(nowMs: number): void {
    for (const entry of this.#entries.values()) {
      if (entry.place === 'unschedulable' && nowMs - entry.atMs > this.#options.unschedulableMsMax) {
        this.#wake(entry, nowMs);
      }
    }
  }
}

/** The parts of an object that affect scheduling, including the ResourceClaims generated for a pod. */
const partsOf = ({ metadata, spec, status }: Waiting): string =>
  JSON.stringify([spec, metadata?.labels, status?.resourceClaimStatuses]);

/** True if the change may affect where, or whether, the object can be scheduled. */
export const changesDecision = (before: Waiting, after: Waiting): boolean => partsOf(before) !== partsOf(after);
