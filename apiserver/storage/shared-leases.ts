import { type Clock, elapsedMs } from '../../base/clock.ts';
import { EtcdError, type EtcdClient } from './etcd-client.ts';

/**
 * How long a lease is reused for new objects. This time is added to the lease's TTL, so that the last object also lives
 * for its full TTL.
 */
export const leaseReuseSeconds = 60;
/** The maximum number of objects on one lease. It limits how many objects are deleted at once when a lease expires. */
export const leaseObjectsMax = 1_000;

interface Shared {
  readonly lease: Promise<string>;
  readonly untilMs: number;
  objects: number;
}

/**
 * Provides etcd leases for objects that expire, such as events. Many objects share a lease, because one per object
 * would double the number of writes.
 */
export class SharedLeases {
  readonly #client: Pick<EtcdClient, 'leaseGrant'>;
  readonly #clock: Clock;
  /** the current lease for each time to live */
  readonly #current = new Map<number, Shared>();

  constructor(client: Pick<EtcdClient, 'leaseGrant'>, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Writes with a lease of at least `ttlSeconds`. Retries the write once if the lease is gone. */
  async write<T>(ttlSeconds: number, write: (lease: string) => Promise<T>): Promise<T> {
    const shared = this.#take(ttlSeconds);
    const lease = await shared.lease;
    try {
      return await write(lease);
    } catch (error) {
      if (!(error instanceof EtcdError) || error.kind !== 'lease-not-found') throw error;
      this.#forget(ttlSeconds, shared);
      return write(await this.#take(ttlSeconds).lease);
    }
  }

  #forget(ttlSeconds: number, shared: Shared): void {
    if (this.#current.get(ttlSeconds) === shared) this.#current.delete(ttlSeconds);
  }

  #take(ttlSeconds: number): Shared {
    const now = elapsedMs(this.#clock);
    let shared = this.#current.get(ttlSeconds);
    if (shared === undefined || now >= shared.untilMs || shared.objects >= leaseObjectsMax) {
      const lease = this.#client.leaseGrant(ttlSeconds + leaseReuseSeconds);
      const made = { lease, untilMs: now + leaseReuseSeconds * 1000, objects: 0 };
      // if the grant fails, the writes that wait for it get the error, and the next write requests another lease
      lease.catch(() => this.#forget(ttlSeconds, made));
      this.#current.set(ttlSeconds, made);
      shared = made;
    }
    shared.objects++;
    return shared;
  }
}
