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
  readonly #keptUntil = new Map<LeaseName, Time>();

  constructor(history: Pick<History, 'operations' | 'unitsPerSecond'>) {
    const { unitsPerSecond } = history;
    for (const operation of history.operations) {
      const { request, outcome, call } = operation;
      if (request.kind === 'lease-keep-alive' && outcome.status === 'ok' && 'ttlSeconds' in outcome.response) {
        const until = call + outcome.response.ttlSeconds * (unitsPerSecond ?? 0);
        if (until > Math.max(call, this.#keptUntil.get(request.lease) ?? call))
          this.#keptUntil.set(request.lease, until);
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

  /** Returns the time until which keep-alives protect the lease's keys. They count only if its id was granted once. */
  keptUntil(lease: LeaseName): Time {
    return this.of(lease).length > 1 ? -Infinity : (this.#keptUntil.get(lease) ?? -Infinity);
  }

  mayHaveEnded(lease: LeaseName, until: Time): boolean {
    return this.of(lease).some((grant) => grant.endEarliest <= until);
  }
}
