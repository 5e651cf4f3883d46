import type { Findings } from './report.ts';
import { noLease, isSerializable, mayBeApplied } from './history.ts';
import type { History, LeaseName, Operation, Request, Result, StateError } from './history.ts';
import type { LeaseTimes } from './lease-times.ts';
import type { Sightings } from './sightings.ts';

/**
 * Checks responses that depend on compactions or leases, such as the error "compacted". The revision-based checks track
 * neither. This class reports only responses that no order of operations can explain, so it has no false positives but
 * may miss violations. The linearizability search does the complete check.
 */
export class Refusals {
  readonly #leases: LeaseTimes;
  readonly #findings: Findings;
  readonly #compacts: readonly Operation[];
  readonly #revokes = new Map<LeaseName, Operation[]>();
  readonly #compactedByOthers: boolean;
  readonly #sightings: Sightings;

  constructor(history: History, leases: LeaseTimes, sightings: Sightings, findings: Findings) {
    this.#leases = leases;
    this.#findings = findings;
    this.#compacts = history.operations.filter(
      ({ request, outcome }) => request.kind === 'compact' && mayBeApplied(outcome),
    );
    this.#compactedByOthers = history.compactedByOthers === true;
    for (const operation of history.operations) {
      const { request, outcome } = operation;
      if (request.kind === 'lease-revoke' && mayBeApplied(outcome))
        this.#revokes.getOrInsert(request.lease, []).push(operation);
    }
    this.#sightings = sightings;
  }

  check(operations: readonly Operation[]): void {
    for (const operation of operations) {
      const { outcome } = operation;
      if (outcome.status === 'error') {
        const checker = outcome.error.startsWith('lease') ? 'Lease' : 'Linearizable';
        this.#report(checker, operation, this.#refused(operation, outcome.error));
      } else if (outcome.status === 'ok') {
        this.#report('Linearizable', operation, this.#compaction(operation));
        this.#report('Lease', operation, this.#lease(operation, outcome.response));
      }
    }
  }

  #report(checker: string, operation: Operation, text: string | undefined): void {
    if (text !== undefined) this.#findings.addAbout(checker, text, operation);
  }

  #refused(operation: Operation, error: StateError): string | undefined {
    const { request } = operation;
    const end = operation.return ?? Infinity;
    const revisions = revisionsRead(request);
    switch (error) {
      case 'compacted': {
        if (this.#compactedByOthers) return undefined;
        // after a compaction to revision r, the store refuses a second compaction to r, but allows a read at r
        const highest = Math.max(-1, ...this.#compacts.filter((c) => c.call <= end && c !== operation).map(compactTo));
        const wrong = revisions.every((r) => (request.kind === 'compact' ? r > highest : r >= highest));
        return wrong ? `refused as compacted, but no compaction went beyond ${Math.max(...revisions)}` : undefined;
      }
      case 'future-revision': {
        if (isSerializable(request)) return undefined; // the member may lag
        const known = this.#sightings.highestBefore(operation.call)?.revision ?? 0;
        return revisions.every((r) => r <= known)
          ? `refused as a future revision, though an earlier response already had revision ${known}`
          : undefined;
      }
      case 'lease-not-found': {
        const leases = leasesUsed(request);
        return leases.length > 0 && leases.every((lease) => this.#certainlyAlive(lease, operation))
          ? `refused because of a missing lease (${leases.join()}), which existed during the whole call`
          : undefined;
      }
      case 'lease-exists': {
        const { lease } = request as { lease: LeaseName };
        const other = this.#leases.of(lease).some((grant) => grant.operation.call <= end);
        return other ? undefined : `refused because lease ${lease} exists, which nobody granted`;
      }
      default:
        return undefined; // the linearizability search checks the other errors
    }
  }

  #compaction(operation: Operation): string | undefined {
    const { request } = operation;
    if (request.kind === 'compact') {
      const before = this.#compacts.find(
        (c) => c !== operation && isOver(c, operation) && compactTo(c) >= request.revision,
      );
      return before === undefined
        ? undefined
        : `compacted to ${request.revision} after it was compacted to ${compactTo(before)}`;
    }
    if (request.kind === 'range' && (request.revision ?? 0) > 0) {
      const revision = request.revision ?? 0;
      const done = this.#compacts.filter((c) => isOver(c, operation)).map(compactTo);
      const compacted = Math.max(...done);
      if (revision < compacted && request.serializable !== true) {
        return `read at revision ${revision} after a compaction to ${compacted}`;
      }
    }
    return undefined;
  }

  #lease(operation: Operation, result: Result): string | undefined {
    const { request } = operation;
    if (result.kind === 'lease-grant' && this.#certainlyAlive(result.lease, operation))
      return `lease ${result.lease} was granted again while it existed`;
    if (request.kind === 'lease-keep-alive' && result.kind === 'lease-keep-alive' && result.ttlSeconds <= 0) {
      return this.#certainlyAlive(request.lease, operation)
        ? `lease ${request.lease} is reported as gone, but existed during the whole call`
        : undefined;
    }
    for (const lease of leasesNeeded(request, result)) {
      const text = this.#certainlyGone(lease, operation);
      if (text !== undefined) return text;
    }
    return undefined;
  }

  /** True if the lease certainly existed during the whole operation. */
  #certainlyAlive(lease: LeaseName, operation: Operation): boolean {
    const end = operation.return ?? Infinity;
    if (this.#revokes.get(lease)?.some((revoke) => revoke.call <= end && revoke !== operation)) return false;
    if (this.#leases.keptUntil(lease, operation.call) > end) return true;
    return this.#leases.of(lease).some((grant) => isOver(grant.operation, operation) && grant.endEarliest > end);
  }

  #certainlyGone(lease: LeaseName, operation: Operation): string | undefined {
    const grants = this.#leases.of(lease);
    if (!grants.some((grant) => grant.operation.call <= (operation.return ?? Infinity)))
      return `lease ${lease} was never granted`;
    const revoke = this.#revokes.get(lease)?.find((r) => r !== operation && isOver(r, operation));
    if (revoke === undefined || grants.length > 1) return undefined;
    return `lease ${lease} was revoked before (#${revoke.id})`;
  }
}

const compactTo = ({ request }: Operation): number => (request.kind === 'compact' ? request.revision : -1);
const isOver = (earlier: Operation, later: Operation): boolean =>
  earlier.outcome.status === 'ok' && earlier.return !== undefined && earlier.return < later.call;

function revisionsRead(request: Request): number[] {
  if (request.kind === 'range') return [request.revision ?? 0];
  if (request.kind === 'compact') return [request.revision];
  if (request.kind !== 'txn') return [];
  return [...request.success, ...request.failure].flatMap(revisionsRead).filter((revision) => revision > 0);
}

function leasesUsed(request: Request): LeaseName[] {
  if (request.kind === 'txn') return [...request.success, ...request.failure].flatMap(leasesUsed);
  if (request.kind === 'lease-revoke' || request.kind === 'lease-keep-alive') return [request.lease];
  return request.kind === 'put' && (request.lease ?? noLease) !== noLease ? [request.lease!] : [];
}

/** Returns the leases of the steps that a request has carried out. */
function leasesNeeded(request: Request, result: Result | undefined): LeaseName[] {
  if (request.kind !== 'txn') return leasesUsed(request);
  if (result?.kind !== 'txn') return [];
  const steps = result.succeeded ? request.success : request.failure;
  return steps.flatMap((step, i) => leasesNeeded(step, result.responses[i]));
}
