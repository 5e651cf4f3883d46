import { describeEvents, describeOperation } from '../describe.ts';
import { eventsDifference } from '../difference.ts';
import { evaluate, type View } from '../evaluate.ts';
import { type Event, type Key, type LeaseName, type Operation, type TxnStep, isWrite } from '../history.ts';
import type { LeaseTimes } from '../lease-times.ts';
import type { Findings } from '../report.ts';
import type { Sightings } from '../sightings.ts';
import type { Timeline } from '../timeline.ts';

/** A report names the probable cause for at most this many unexplained revisions. */
const explainedMax = 10;

/** A possible cause of a revision: a client's unanswered operation, or a lease expiry. */
interface Candidate {
  readonly operation?: Operation;
  readonly lease?: LeaseName;
  /** the earliest time at which it can have happened */
  readonly earliest: number;
}

/**
 * Assigns unanswered operations and lease expiries to the revisions that no response accounts for. A candidate fits a
 * revision if it produces the same events, and began before any client saw that revision. Each candidate creates
 * at most one revision. This is bipartite matching by augmenting paths: if a candidate is already assigned to another
 * revision, the search tries to find a different candidate for that revision.
 */
export function attribute(
  timeline: Timeline,
  operations: readonly Operation[],
  seen: readonly number[],
  leases: LeaseTimes,
  claims: Map<number, Operation | 'lease-end'>,
  findings: Findings,
): void {
  const unclaimed: number[] = [];
  for (let r = timeline.first + 1; r <= timeline.last; r++) if (!claims.has(r)) unclaimed.push(r);
  if (unclaimed.length === 0) return;
  const index = new CandidateIndex(timeline, operations, leases);
  const options = new Map<number, readonly Candidate[]>();
  for (const r of unclaimed) {
    const deadline = seen[r - timeline.first] ?? Infinity;
    options.set(r, index.fitting(timeline, r, deadline));
  }
  const owners = match(unclaimed, options);
  const matched = new Set(owners.values());
  for (const [candidate, r] of owners) claims.set(r, candidate.operation ?? 'lease-end');
  let shown = 0;
  for (const r of unclaimed) {
    if (matched.has(r)) continue;
    if (++shown > explainedMax) {
      findings.add('Linearizable', `revision ${r} (${describeEvents(timeline.events(r))}) was made by no operation`);
      continue;
    }
    const { text, operations: involved } = unexplained(timeline, r, operations, index);
    findings.add('Linearizable', text, involved);
  }
}

/**
 * Returns an array whose element `i` is the time by which revision `first + i` must have existed. That is the earliest
 * time at which this revision or a later one was applied or appeared in a response.
 */
export function seenAt(timeline: Timeline, sightings: Sightings): number[] {
  const { first, last } = timeline;
  const seen = Array.from({ length: last - first + 1 }, (_, i) =>
    Math.min(timeline.record(first + i)?.time ?? Infinity, sightings.timeOf(first + i)),
  );
  for (let i = seen.length - 2; i >= 0; i--) seen[i] = Math.min(seen[i]!, seen[i + 1]!);
  return seen;
}

function match(
  revisions: readonly number[],
  options: ReadonlyMap<number, readonly Candidate[]>,
): Map<Candidate, number> {
  const owners = new Map<Candidate, number>();
  for (const start of revisions) {
    const asked = new Set<Candidate>();
    const settle = (r: number): boolean => {
      for (const candidate of options.get(r) ?? []) {
        if (asked.has(candidate)) continue;
        asked.add(candidate);
        const owner = owners.get(candidate);
        if (owner === undefined || settle(owner)) {
          owners.set(candidate, r);
          return true;
        }
      }
      return false;
    };
    settle(start);
  }
  return owners;
}

/** Returns the keys that an operation may write. Undefined if it may delete a range, so that any key is possible. */
function writtenKeys(step: TxnStep): readonly Key[] | undefined {
  if (step.kind === 'put') return [step.key];
  if (step.kind === 'range') return [];
  if (step.kind === 'delete') return step.rangeEnd ? undefined : [step.key];
  const lists = [...step.success, ...step.failure].map(writtenKeys);
  return lists.some((list) => list === undefined) ? undefined : lists.flatMap((list) => list ?? []);
}

class CandidateIndex {
  readonly #byKey = new Map<Key, Candidate[]>();
  readonly #anyKey: Candidate[] = [];
  readonly #ends = new Map<LeaseName, Candidate[]>();
  /** for each lease, the last revision that put a key with it */
  readonly #lastUses = new Map<LeaseName, number>();
  readonly #leases: LeaseTimes;

  constructor(timeline: Timeline, operations: readonly Operation[], leases: LeaseTimes) {
    this.#leases = leases;
    for (let r = timeline.first + 1; r <= timeline.last; r++)
      for (const { type, kv } of timeline.events(r)) if (type === 'put') this.#lastUses.set(kv.lease, r);
    for (const operation of operations) {
      const { request, outcome, call: earliest } = operation;
      if (outcome.status !== 'unknown') continue;
      if (request.kind === 'lease-revoke') this.#anyKey.push({ operation, earliest });
      if (!isWrite(request)) continue;
      const candidate: Candidate = { operation, earliest };
      const keys = writtenKeys(request);
      if (keys === undefined) this.#anyKey.push(candidate);
      else for (const key of new Set(keys)) this.#byKey.getOrInsert(key, []).push(candidate);
    }
  }

  fitting(timeline: Timeline, revision: number, deadline: number): readonly Candidate[] {
    const events = timeline.events(revision);
    const before = timeline.view(revision - 1);
    const fits = ({ operation, earliest }: Candidate): boolean =>
      earliest <= deadline && operation !== undefined && causes(before, operation, events);
    const named = this.#byKey.get(events[0]?.kv.key ?? '') ?? [];
    const found = [...named.filter(fits), ...this.#anyKey.filter(fits)];
    const expiries = this.#leaseEnds(timeline, revision).filter(({ earliest }) => earliest <= deadline);
    return [...found, ...expiries].filter(({ operation, lease }) => {
      const ended = operation?.request.kind === 'lease-revoke' ? operation.request.lease : lease;
      return ended === undefined || this.useAfter(ended, revision) === undefined;
    });
  }

  /** Returns a later revision that puts a key with the lease, which proves that `revision` did not end the lease. */
  useAfter(lease: LeaseName, revision: number): number | undefined {
    const last = this.#lastUses.get(lease) ?? 0;
    return last > revision && this.#leases.of(lease).length === 1 ? last : undefined;
  }

  /** If this revision deletes exactly the keys of one lease, returns one expiry candidate per grant of that lease. */
  #leaseEnds(timeline: Timeline, revision: number): readonly Candidate[] {
    const events = timeline.events(revision);
    const [event] = events;
    const lease = event && timeline.get(event.kv.key, revision - 1)?.lease;
    if (event?.type !== 'delete' || lease === undefined || lease === '0') return [];
    const effect = evaluate(timeline.view(revision - 1), { kind: 'lease-end', lease });
    if ('error' in effect || eventsDifference(events, effect.events) !== undefined) return [];
    let ends = this.#ends.get(lease);
    if (ends === undefined) {
      const grants = this.#leases.of(lease);
      // a lease without a recorded grant may expire at any time
      ends =
        grants.length > 0
          ? grants.map((grant) => ({ lease, earliest: this.#leases.expiryEarliest(grant) }))
          : [{ lease, earliest: -Infinity }];
      this.#ends.set(lease, ends);
    }
    return ends;
  }

  /** Returns the lease whose keys this revision deletes. For an unexplained revision, that lease expired too early. */
  earlyEnd(timeline: Timeline, revision: number): LeaseName | undefined {
    return this.#leaseEnds(timeline, revision)[0]?.lease;
  }
}

/** True if the operation, applied to the state `before`, causes exactly these events. */
const causes = (before: View, operation: Operation, events: readonly Event[]): boolean => {
  const effect = evaluate(before, operation.request);
  return 'events' in effect && eventsDifference(events, effect.events) === undefined;
};

/** Describes a revision that no operation explains, and names the operation that probably made it. */
function unexplained(
  timeline: Timeline,
  revision: number,
  operations: readonly Operation[],
  index: CandidateIndex,
): { text: string; operations: readonly number[] } {
  const events = timeline.events(revision);
  const what = `revision ${revision} (${describeEvents(events)})`;
  const culprit = operations.find(
    (operation) => isWrite(operation.request) && causes(timeline.view(revision - 1), operation, events),
  );
  const lease = index.earlyEnd(timeline, revision);
  const use = lease === undefined ? undefined : index.useAfter(lease, revision);
  if (culprit === undefined) {
    const why = use === undefined ? ' before its TTL was over' : `, but revision ${use} attaches a key to it`;
    const text = lease === undefined ? 'was made by no operation of the history' : `ended lease ${lease}${why}`;
    return { text: `${what} ${text}`, operations: [] };
  }
  const { outcome } = culprit;
  const how =
    outcome.status === 'ok'
      ? `is a duplicate write: it was acknowledged with revision ${outcome.response.revision}`
      : outcome.status === 'unknown'
        ? 'comes from an operation that was applied twice, or was seen before it was called'
        : 'comes from an operation that was reported as not applied';
  return { text: `${what} ${how}\n  ${describeOperation(culprit)}`, operations: [culprit.id] };
}
