/**
 * Allows only one membership or version change at a time across all machines. The holder writes its name to a key in
 * the store. The key has an etcd lease, so it expires if the holder crashes. On a single machine, the cluster's lock
 * does this job.
 */
import { sleep, systemClock } from '../../base/clock.ts';
import { processStartOf } from '../../base/system/process-table.ts';
import { nameSuffix } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { TxnResponse } from '../../wire/proto/etcd-types.ts';
import { ownMachine } from '../state/config/machine-table.ts';
import type { Layout, ReplicaPlace } from '../state/layout/layout.ts';
import { BusyError } from '../link/messages.ts';
import type { ReportProgress } from './set-aside.ts';
import { StoreAdmin } from './store-admin.ts';

const key = Buffer.from('/kuorum/change');
/** Long enough for the lease to survive a restart of the link process on the holder's machine. */
const ttlSeconds = 30;
const renewMs = 5000;
const pollMs = 500;
const releaseMs = 5000;
/** How long a change waits for the lease. Enough for six other machines to upgrade first. */
export const turnTimeoutMs = 900_000;
/** etcd's enum values for the targets of a comparison */
const targets = { createRevision: 1, value: 3 };

interface Holder {
  readonly machine: string;
  /** such as "`kuorum upgrade`" */
  readonly what: string;
  readonly pid: number;
  readonly started: string | undefined;
  /** a random id that tells apart several changes made by the same process */
  readonly id: string;
}

/**
 * Repeats `attempt` while it throws a BusyError, and reports the lease's holder to the user. The BusyError may have
 * been passed on from another machine.
 */
export async function retryWhileLeaseHeld<T>(
  attempt: () => Promise<T>,
  say: ReportProgress,
  timeoutMs = turnTimeoutMs,
): Promise<T> {
  const endMs = systemClock.monotonicMs() + timeoutMs;
  for (let told = ''; ; await sleep(pollMs)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof BusyError) || timeoutMs === 0) throw error;
      if (systemClock.monotonicMs() >= endMs) throw new UserError(`${error.message}. Try again when it has finished`);
      if (error.holder !== told) say(`Waiting for ${error.holder} to finish`);
      told = error.holder;
    }
  }
}

export interface LeaseOptions {
  /** a description of the change, which other commands print while they wait */
  readonly what: string;
  readonly say: ReportProgress;
  /** how long to wait for the lease; with 0, fails at once if another change is in progress */
  readonly timeoutMs?: number | undefined;
  /** ends the wait for the lease */
  readonly signal?: AbortSignal | undefined;
  /** the replicas that the change removes or replaces; removing a corrupt one needs no lease */
  readonly leaving?: readonly ReplicaPlace[] | undefined;
}

export class ChangeLease {
  readonly #layout: Layout;
  readonly #options: LeaseOptions;
  readonly #own: Holder;
  readonly #value: Buffer;
  /** set while this change believes that it holds the key */
  #stopRenewals: (() => void) | undefined;

  constructor(layout: Layout, options: LeaseOptions) {
    const { machines } = layout.config;
    const { pid } = process;
    const machine = (machines && ownMachine(machines)?.name) ?? '';
    this.#layout = layout;
    this.#options = options;
    this.#own = { machine, what: options.what, pid, started: processStartOf(pid), id: nameSuffix(8) };
    this.#value = Buffer.from(JSON.stringify(this.#own));
  }

  /**
   * Takes the lease, or confirms that it is still held. A worker machine needs none, as it has no voting member. The
   * removal of a corrupt member also runs without it, because the store grants no lease during the alarm CORRUPT.
   */
  async hold(): Promise<void> {
    if (this.#layout.config.machines === undefined || this.#layout.replicas.length === 0) return;
    if (this.#stopRenewals === undefined) {
      const { leaving = [] } = this.#options;
      if (leaving.length > 0 && (await new StoreAdmin(this.#layout).differing(leaving)).length > 0) return;
      const { say, timeoutMs, signal } = this.#options;
      await retryWhileLeaseHeld(() => (signal?.aborted ? Promise.reject(signal.reason) : this.#take()), say, timeoutMs);
      this.#stopRenewals = this.#renewRegularly();
    } else if (!(await this.#replace(this.#value))) {
      // the lease has expired, so another change may have run and made the plan out of date
      throw new UserError(
        `this machine could not reach the store for ${ttlSeconds} s, so the change stopped. Run the command again`,
      );
    }
  }

  /** Releases the lease. Never rejects, because a key that is left behind expires anyway. */
  async release(): Promise<void> {
    if (this.#stopRenewals === undefined) return;
    this.#stopRenewals();
    this.#stopRenewals = undefined;
    const request = {
      compare: [{ key, target: targets.value, value: this.#value }],
      success: [{ requestDeleteRange: { key } }],
    };
    await new StoreAdmin(this.#layout, releaseMs).call('KV/Txn', request).catch(() => {});
  }

  #renewRegularly(): () => void {
    let isRenewing = false;
    return systemClock.every(renewMs, () => {
      if (isRenewing) return;
      isRenewing = true;
      this.#replace(this.#value, renewMs)
        .finally(() => (isRenewing = false))
        .catch(() => {}); // the next `hold` detects a lost lease
    });
  }

  async #take(): Promise<void> {
    const { kvs } = await new StoreAdmin(this.#layout).call<{ kvs: { value: Uint8Array }[] }>('KV/Range', { key });
    const value = kvs[0] && Buffer.from(kvs[0].value);
    const holder = value && (JSON.parse(value.toString()) as Holder);
    if (holder !== undefined && holder.id !== this.#own.id) {
      const hasDied = holder.machine === this.#own.machine && processStartOf(holder.pid) !== holder.started;
      if (!hasDied) throw new BusyError(`${holder.what} on ${holder.machine}`);
    }
    if (!(await this.#replace(value))) await this.#take();
  }

  /** Writes this holder into the key under a new lease, if the key's value is still `before` (undefined: no key). */
  async #replace(before: Buffer | undefined, timeoutMs?: number): Promise<boolean> {
    const admin = new StoreAdmin(this.#layout, timeoutMs);
    const { ID } = await admin.call<{ ID: bigint }>('Lease/LeaseGrant', { TTL: ttlSeconds });
    const { succeeded } = await admin.call<TxnResponse>('KV/Txn', {
      compare: [
        before
          ? { key, target: targets.value, value: before }
          : { key, target: targets.createRevision, createRevision: 0 },
      ],
      success: [{ requestPut: { key, value: this.#value, lease: ID } }],
    });
    return succeeded;
  }
}
