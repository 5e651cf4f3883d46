import type { Claims } from '../linearizability/by-revision.ts';
import { inRange } from '../evaluate.ts';
import { mayBeApplied, type Event, type History, type Time, type Watch, type WatchResponse } from '../history.ts';
import type { Timeline } from '../timeline.ts';

export interface Delivered {
  readonly event: Event;
  readonly time: Time;
  /** the index of the response that carried the event; all fragments of a response have the same index */
  readonly batch: number;
}

/** The events that really happened. Every watch is compared with them. */
export interface Truth {
  readonly timeline: Timeline;
  readonly claims: Claims;
  /** true if compactions that the history does not record may explain missing events */
  readonly compactedByOthers: boolean;
  /** Returns the highest compaction revision that may have been applied by `time`. */
  compactedAt(time: Time): number;
}

export function truthOf(timeline: Timeline, claims: Claims, history: History): Truth {
  const compacts = history.operations.flatMap(({ request, outcome, call }) =>
    request.kind === 'compact' && mayBeApplied(outcome) ? [{ call, revision: request.revision }] : [],
  );
  return {
    timeline,
    claims,
    compactedByOthers: history.compactedByOthers === true,
    compactedAt: (time) => compacts.reduce((high, c) => (c.call <= time ? Math.max(high, c.revision) : high), -1),
  };
}

export function matches(watch: Watch, event: Event): boolean {
  const { key, rangeEnd, filters = [] } = watch.request;
  return inRange(event.kv.key, key, rangeEnd) && !filters.includes(event.type === 'put' ? 'noput' : 'nodelete');
}

/** One watch with its responses, prepared for the checks. */
export class Watched {
  readonly watch: Watch;
  readonly truth: Truth;
  readonly delivered: readonly Delivered[];
  /** The first revision that the watch requests. Undefined if the watch was never created. */
  readonly start: number | undefined;
  /** The last revision whose events have all arrived, or the revision before `start` if there is none. */
  readonly lastComplete: number;
  /** The highest revision among the delivered events. */
  readonly lastRevision: number;

  constructor(watch: Watch, truth: Truth) {
    this.watch = watch;
    this.truth = truth;
    const { delivered, cut } = deliveredBy(watch.responses);
    this.delivered = delivered;
    const created = watch.responses.find(({ kind }) => kind === 'created');
    const asked = watch.request.startRevision ?? 0;
    this.start = asked > 0 ? asked : created === undefined ? undefined : created.revision + 1;
    this.lastRevision = delivered.reduce((high, { event }) => Math.max(high, event.kv.modRevision), 0);
    const complete = cut ? this.lastRevision - 1 : this.lastRevision;
    this.lastComplete = Math.max(complete, (this.start ?? 1) - 1);
  }

  /** Yields the expected events from revision `from` to `to`, both included, in order. */
  *expected(from: number, to: number): Generator<Event> {
    const { timeline } = this.truth;
    for (let r = Math.max(from, timeline.first + 1); r <= Math.min(to, timeline.last); r++) {
      for (const event of timeline.events(r)) if (matches(this.watch, event)) yield event;
    }
  }

  /** The revision up to which all events have arrived, counting progress notifications. A client resumes after it. */
  get bookmark(): number {
    let mark = this.lastComplete;
    for (const { kind, revision } of this.watch.responses) if (kind === 'progress') mark = Math.max(mark, revision);
    return mark;
  }
}

/** `cut` is true if the stream ended between fragments of one response. */
function deliveredBy(responses: readonly WatchResponse[]): { delivered: Delivered[]; cut: boolean } {
  const delivered: Delivered[] = [];
  let batch = 0;
  let cut = false;
  for (const { kind, events = [], fragment = false, time } of responses) {
    if (kind !== 'events') continue;
    for (const event of events) delivered.push({ event, time, batch });
    if (!fragment) batch++;
    cut = fragment;
  }
  return { delivered, cut };
}
