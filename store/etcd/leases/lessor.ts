import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { Lease } from '../../mvcc/types.ts';

export interface LessorOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly leases: () => ReadonlyMap<bigint, Lease>;
  /** the term in which this member believes it is the leader; undefined if it does not lead */
  readonly leadingTerm: () => number | undefined;
  /**
   * resolves when a quorum has confirmed our leadership, and this member has applied everything that was committed
   * before the call
   */
  readonly confirm: () => Promise<void>;
  /** true while a large deletion keeps this member from answering keep-alives; that time does not count */
  readonly isBusy: () => boolean;
  readonly revoke: (id: bigint, expiry: { term: number; renewals: number }) => Promise<unknown>;
}

const checkEveryMs = 500;
const revokesPerCheckMax = 500;
/**
 * When a test advances the clock, leases up to this TTL keep their remaining time. We assume that they serve as
 * heartbeats, which a running client would have kept renewing.
 */
const heartbeatSecondsMax = 60;

/**
 * Tracks lease expiry. Time is not part of the replicated state: the leader counts from the grant or the last
 * renewal, and only the leader proposes to revoke expired leases. A new leader resets all TTLs. So a lease
 * may last longer than requested, but never shorter.
 * A renewal skips the Raft log if the leader can tell whether the renewal precedes or follows the lease's revocation:
 *
 *     keep-alive ──▶ a quorum confirms our leadership ──▶ all earlier entries are applied: does the lease still exist?
 *
 * - If the lease was revoked before the keep-alive, it no longer exists (etcd issue 20271).
 * - Any later leader was elected after the quorum's answer, and counts the TTL from then.
 * - If this leader has proposed the revocation and the outcome is unknown, the renewal goes through the log too.
 */
export class Lessor {
  readonly #options: LessorOptions;
  readonly #expiresAtMs = new Map<bigint, number>();
  /** leases whose revocation may be in the log */
  readonly #revoking = new Set<bigint>();
  readonly #stopCheck: () => void;
  #checking = false;

  constructor(options: LessorOptions) {
    this.#options = options;
    const stopCheck = options.clock.every(checkEveryMs, () =>
      options.isBusy() ? this.#postpone() : void this.check(),
    );
    const forgetClock = options.clock.onAdvance?.((byMs) => this.#advance(byMs));
    this.#stopCheck = () => {
      stopCheck();
      forgetClock?.();
    };
  }

  started(lease: Lease): void {
    this.#revoking.delete(lease.id); // a pending revocation has an outdated renewal count, so it has no effect
    this.#restart(lease);
  }

  ended(id: bigint): void {
    this.#revoking.delete(id);
    this.#expiresAtMs.delete(id);
  }

  /**
   * Resets a lease's TTL and returns it in seconds, or 0 if the lease is gone. Undefined means that the caller must
   * propose the renewal through the log instead.
   */
  async renew(id: bigint): Promise<number | undefined> {
    const term = this.#options.leadingTerm();
    if (term === undefined) return undefined;
    await this.#options.confirm();
    if (this.#options.leadingTerm() !== term || this.#revoking.has(id)) return undefined;
    const lease = this.#options.leases().get(id);
    if (lease === undefined) return 0;
    this.#restart(lease);
    return lease.ttl;
  }

  /** resets the TTL of all leases, after a change of leader, a restart or a snapshot */
  extendAll(): void {
    this.#expiresAtMs.clear();
    this.#revoking.clear(); // a revocation takes effect only in the term in which it was proposed
    for (const lease of this.#options.leases().values()) this.#restart(lease);
  }

  /** the remaining TTL in whole seconds; 0 while an expired lease awaits its revocation; undefined if it is gone */
  remainingS(id: bigint): number | undefined {
    const atMs = this.#expiresAtMs.get(id);
    if (atMs === undefined) return undefined;
    return Math.max(0, Math.floor((atMs - this.#options.clock.monotonicMs()) / 1000));
  }

  expiresAtMs(id: bigint): number {
    return this.#expiresAtMs.get(id) ?? Infinity;
  }

  /** Revokes expired leases if a quorum confirms that this member leads. */
  async check(): Promise<void> {
    const term = this.#options.leadingTerm();
    if (term === undefined || this.#checking) return;
    if (this.#expired().length === 0) return;
    this.#checking = true;
    try {
      // if this process was suspended, it may have lost its leadership without noticing (etcd PR 17425)
      await this.#options.confirm();
      if (this.#options.leadingTerm() !== term) return;
      // list the expired leases again, because clients may have renewed some meanwhile
      await Promise.allSettled(this.#expired().map((lease) => this.#revoke(lease, term)));
    } catch (error) {
      this.#options.log.debug({ err: error }, 'could not confirm leadership; expired leases are not revoked yet');
    } finally {
      this.#checking = false;
    }
  }

  stop(): void {
    this.#stopCheck();
  }

  #advance(byMs: number): void {
    for (const [id, atMs] of this.#expiresAtMs) {
      const ttl = this.#options.leases().get(id)?.ttl ?? 0;
      if (ttl > heartbeatSecondsMax) this.#expiresAtMs.set(id, atMs - byMs);
    }
  }

  #postpone(): void {
    for (const [id, atMs] of this.#expiresAtMs) this.#expiresAtMs.set(id, atMs + checkEveryMs);
  }

  #restart({ id, ttl }: Lease): void {
    this.#expiresAtMs.set(id, this.#options.clock.monotonicMs() + ttl * 1000);
  }

  async #revoke({ id, renewals }: Lease, term: number): Promise<void> {
    this.#revoking.add(id);
    await this.#options.revoke(id, { term, renewals });
    this.#revoking.delete(id); // skipped on an error, because the revocation may still be in the log
  }

  #expired(): Lease[] {
    const now = this.#options.clock.monotonicMs();
    const over: Lease[] = [];
    for (const [id, atMs] of this.#expiresAtMs) {
      const lease = atMs <= now ? this.#options.leases().get(id) : undefined;
      if (lease !== undefined && over.push(lease) >= revokesPerCheckMax) break;
    }
    return over;
  }
}
