import { noLease, mayBeApplied, type History, type LeaseName, type Operation, type Time } from './history.ts';

/** A lease grant that succeeded, or whose outcome is unknown. */
export interface Grant {
  readonly lease: LeaseName;
  readonly operation: Operation;
  /**
   * The earliest time at which the lease can have expired. Without `unitsPerSecond`, the TTL cannot be converted to the
   * history's time unit, so this is the start of the grant request.
   */
  readonly endEarliest: Time;
}

/** Computes the earliest possible expiry of each lease in a history. */
export class LeaseTimes {
  readonly #grants = new Map<LeaseName, Grant[]>();
  readonly #renewals = new Map<LeaseName, { readonly answered: Time; readonly until: Time }[]>();

  constructor(history: Pick<History, 'operations' | 'unitsPerSecond'>) {
    const { unitsPerSecond } = history;
    for (const operation of history.operations) {
      const { request, outcome, call } = operation;
      if (request.kind === 'lease-keep-alive' && outcome.status === 'ok' && 'ttlSeconds' in outcome.response) {
        const until = call + outcome.response.ttlSeconds * (unitsPerSecond ?? 0);
        if (until > call)
          this.#renewals.getOrInsert(request.lease, []).push({ answered: operation.return ?? Infinity, until });
      }
      if (request.kind !== 'lease-grant' || !mayBeApplied(outcome)) continue;
      const answered =
        outcome.status === 'ok' && outcome.response.kind === 'lease-grant' ? outcome.response : undefined;
      const lease = answered?.lease ?? request.lease;
      if (lease === noLease) continue;
      const ttlSeconds = Math.min(request.ttlSeconds, answered?.ttlSeconds ?? Infinity);
      const endEarliest = unitsPerSecond === undefined ? call : call + ttlSeconds * unitsPerSecond;
      this.#grants.getOrInsert(lease, []).push({ lease, operation, endEarliest });
    }
  }

  *all(): Generator<Grant> {
    for (const list of this.#grants.values()) yield* list;
  }

  of(lease: LeaseName): readonly Grant[] {
    return this.#grants.get(lease) ?? [];
  }

  /**
   * Returns the time until which keep-alives protect the lease. Only those answered before `before` count, and only if
   * the lease's id was granted once.
   */
  keptUntil(lease: LeaseName, before = Infinity): Time {
    if (this.of(lease).length > 1) return -Infinity;
    const renewals = (this.#renewals.get(lease) ?? []).filter(({ answered }) => answered < before);
    return renewals.reduce((latest, { until }) => Math.max(latest, until), -Infinity);
  }

  /** Returns the earliest time at which the store can have applied the expiry of a grant. */
  expiryEarliest({ lease, endEarliest }: Grant): Time {
    return Math.max(endEarliest, this.keptUntil(lease));
  }

  mayHaveEnded(lease: LeaseName, until: Time): boolean {
    return this.of(lease).some((grant) => grant.endEarliest <= until);
  }
}
