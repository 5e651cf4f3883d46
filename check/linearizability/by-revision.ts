/**
 * Checks linearizability by using the revisions as the order of operations. Every answer carries its revision, so each
 * answered operation has a known place in that order: a write makes revision r, and reads at r come between the writes
 * of r and r + 1. The check compares each answer with the state at its place, and verifies that this order agrees with
 * real time. Only the place of an unanswered write must be searched for (see `attribute`).
 *
 *     revision      1 ──────── 2 ──────── 3 ──────── 4
 *                  reads     put a=1     ?        put b=2
 *                            reads    ? is an unanswered write that explains revision 3 and began before anyone saw 3
 *
 * The check takes n log n steps and reports the exact violation.
 * On small histories, the search in linearizability.ts confirms the result.
 */
import { attribute, seenAt } from './attribution.ts';
import { describeEvents } from '../describe.ts';
import { eventsDifference, resultDifference } from '../difference.ts';
import { evaluate } from '../evaluate.ts';
import { isSerializable, type Operation, type Response, type Result } from '../history.ts';
import type { LeaseTimes } from '../lease-times.ts';
import type { Findings } from '../report.ts';
import type { Sightings } from '../sightings.ts';
import type { Timeline } from '../timeline.ts';

/** An operation that got a response. The response's revision gives its position in the history. */
interface Placed {
  readonly operation: Operation;
  readonly response: Response;
  readonly writes: boolean;
}

/** The operation that made each revision. */
export type Claims = ReadonlyMap<number, Operation | 'lease-end'>;

const resultWrites = (result: Result): boolean =>
  result.kind === 'put' ||
  (result.kind === 'delete' && result.deleted > 0) ||
  (result.kind === 'txn' && result.responses.some(resultWrites));

function placedOperations(operations: readonly Operation[]): Placed[] {
  const placed: Placed[] = [];
  for (const operation of operations) {
    const { request, outcome } = operation;
    if (outcome.status !== 'ok' || request.kind === 'lease-keep-alive' || isSerializable(request)) continue;
    placed.push({ operation, response: outcome.response, writes: resultWrites(outcome.response) });
  }
  return placed;
}

export class ByRevision {
  readonly #timeline: Timeline;
  readonly #findings: Findings;
  readonly #placed: readonly Placed[];
  readonly #claims = new Map<number, Operation | 'lease-end'>();

  constructor(timeline: Timeline, operations: readonly Operation[], findings: Findings) {
    this.#timeline = timeline;
    this.#findings = findings;
    this.#placed = placedOperations(operations);
  }

  /** Adds the violations to the findings, and returns the operation that made each revision. */
  check(operations: readonly Operation[], leases: LeaseTimes, sightings: Sightings): Claims {
    const seen = seenAt(this.#timeline, sightings);
    const isRevoke = ({ operation }: Placed): boolean => operation.request.kind === 'lease-revoke';
    // a revocation's response does not say whether it deleted keys. So check revocations last: a revocation counts as
    // the writer of its revision only if no other operation has claimed that revision
    const placed = [
      ...this.#placed.filter((one) => !isRevoke(one)).map((one) => this.#checkPosition(one, one.writes)),
      ...this.#placed.filter(isRevoke).map((one) => this.#checkPosition(one, this.#revoked(one, seen))),
    ];
    for (const one of placed) this.#checkRealTime(one, sightings);
    attribute(this.#timeline, operations, seen, leases, this.#claims, this.#findings);
    return this.#claims;
  }

  #checkPosition(one: Placed, writes: boolean): Placed {
    const { operation, response } = one;
    const { revision } = response;
    if (revision < this.#timeline.first || revision > this.#timeline.last) {
      const what = writes ? 'acknowledged write is lost: revision' : 'answer from revision';
      const text = `${what} ${revision}, which never existed (the last is ${this.#timeline.last})`;
      this.#findings.addAbout(writes ? 'Durable' : 'Linearizable', text, operation);
      return one;
    }
    if (!writes) {
      this.#checkRead(operation, response);
      return one;
    }
    const other = this.#claims.get(revision);
    if (other !== undefined && other !== 'lease-end') {
      this.#findings.addAbout('Linearizable', `two writes have the same revision ${revision}`, other, operation);
      return { ...one, writes };
    }
    this.#claims.set(revision, operation);
    this.#checkWrite(operation, response);
    return { ...one, writes };
  }

  #revoked({ operation, response: { revision } }: Placed, seen: readonly number[]): boolean {
    if (revision <= this.#timeline.first || this.#claims.has(revision)) return false;
    if (operation.call > (seen[revision - this.#timeline.first] ?? -Infinity)) return false;
    const effect = evaluate(this.#timeline.view(revision - 1), operation.request);
    const events = 'events' in effect ? effect.events : [];
    return events.length > 0 && eventsDifference(this.#timeline.events(revision), events) === undefined;
  }

  #checkRead(operation: Operation, response: Response): void {
    if (operation.request.kind === 'lease-grant') return; // revisions do not show which leases exist
    const effect = evaluate(this.#timeline.view(response.revision), operation.request);
    const text =
      'error' in effect
        ? `should be refused as ${effect.error}`
        : effect.events.length > 0
          ? `should have changed something (${describeEvents(effect.events)})`
          : resultDifference(effect.result, response);
    if (text !== undefined)
      this.#findings.addAbout('Linearizable', `wrong answer at revision ${response.revision}: ${text}`, operation);
  }

  #checkWrite(operation: Operation, response: Response): void {
    const { revision } = response;
    const truth = this.#timeline.record(revision);
    if (revision === this.#timeline.first || truth === undefined) {
      this.#findings.addAbout(
        'Linearizable',
        `acknowledged with revision ${revision}, which already existed`,
        operation,
      );
      return;
    }
    const effect = evaluate(this.#timeline.view(revision - 1), operation.request);
    if ('error' in effect) {
      this.#findings.addAbout('Linearizable', `revision ${revision}: should be refused as ${effect.error}`, operation);
      return;
    }
    const wrong = resultDifference(effect.result, response);
    if (wrong !== undefined)
      this.#findings.addAbout('Linearizable', `wrong answer at revision ${revision}: ${wrong}`, operation);
    const lost = eventsDifference(effect.events, truth.events);
    if (lost === undefined) return;
    this.#findings.addAbout('Durable', `acknowledged write is lost: its revision ${revision} ${lost}`, operation);
  }

  /** An operation that begins after a client has seen revision r must read r or later, and write a revision after r. */
  #checkRealTime({ operation, response: { revision }, writes }: Placed, sightings: Sightings): void {
    const seen = sightings.highestBefore(operation.call);
    if (seen === undefined || revision > seen.revision || (revision === seen.revision && !writes)) return;
    const who = seen.watch === undefined ? 'a client' : `watch ${seen.watch.id}`;
    const text = writes
      ? `revision goes back: ${revision} was made by a write that began after ${who} had seen revision ${seen.revision}`
      : `stale read: answered from revision ${revision} though ${who} had seen revision ${seen.revision} before the read began`;
    this.#findings.addAbout('Linearizable', text, ...(seen.operation ? [seen.operation] : []), operation);
  }
}
