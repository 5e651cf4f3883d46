import type { Lease, LeaseSpec } from '../api/types/coordination-v1.ts';
import { rfc3339Micro, sleep, systemClock, type Clock } from '../base/clock.ts';
import { silentLog, type Log } from '../base/log.ts';
import { systemRandom, type Random } from '../base/random.ts';
import { UserError } from '../base/user-error.ts';
import { isAlreadyExists, isConflict, isNotFound, messageOf } from './api-errors.ts';
import { witnessCheckMs, waitForWitnessedRenewal, type LeaseWitness } from './lease-witness.ts';
import { linkedAbort } from '../base/abort.ts';
import { leases, resourcePath } from './resources.ts';
import type { KubeClient } from './types.ts';

export interface LeaderElectionOptions {
  readonly client: KubeClient;
  /** the namespace and name of the Lease, for example `kube-system` and `kube-scheduler` */
  readonly namespace: string;
  readonly name: string;
  /** unique among all candidates, even across restarts */
  readonly identity: string;
  /** how long other candidates wait after the last renewal before they take over; default 15 s */
  readonly leaseDurationMs?: number;
  /** a leader steps down if it cannot renew for this time; default 10 s; must be less than the lease's duration */
  readonly renewDeadlineMs?: number;
  /** the pause between attempts; default 2 s */
  readonly retryPeriodMs?: number;
  /** the pause between successful renewals; default `retryPeriodMs`; must be less than `renewDeadlineMs` */
  readonly renewPeriodMs?: number;
  /** detects a dead holder before its Lease expires; without it, candidates wait for the expiry */
  readonly witness?: LeaseWitness;
  /** called with the holder's identity each time it changes */
  onNewLeader?(identity: string): void;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly log?: Log;
}

export interface LeaderElector {
  isLeader(): boolean;
  /** the last known holder; '' if there is none */
  leader(): string;
  /** Aborts the `lead` callback, waits for it to return, and releases the Lease. */
  stop(): Promise<void>;
}

const jitterFactor = 1.2;
/**
 * The timeout for releasing the Lease if `witness` is set. It is short, because the witness lets the other candidates
 * take over anyway, and because a release hangs if the store has no quorum, as when the whole cluster stops.
 */
const witnessedReleaseMs = 1000;
/** The limit up to which `#durationFactor` extends a lease (client-go's default). A longer configured lease is kept. */
const durationMsMax = 15_000;
/** `#durationFactor` is multiplied by this after each renewal that takes less than half of `renewDeadlineMs` */
const durationFactorDecay = 0.95;

/**
 * Campaigns for the Lease until `stop()`, and runs `lead(signal)` while it holds the Lease. `signal` aborts when the
 * lease is lost or on stop, and no new campaign starts before `lead` has returned. Like client-go's leaderelection
 * package, it never compares another machine's clock with ours: a lease has expired when *we* have seen it unchanged
 * for its duration.
 */
export function startLeaderElection(
  options: LeaderElectionOptions,
  lead: (signal: AbortSignal) => Promise<void>,
): LeaderElector {
  const campaign = new Campaign(options, lead);
  const finished = campaign.run();
  return {
    isLeader: () => campaign.isLeader(),
    leader: () => campaign.observed.holderIdentity ?? '',
    async stop() {
      campaign.abort.abort(new Error('leader election was stopped'));
      await finished;
    },
  };
}

class Campaign {
  readonly abort = new AbortController();
  observed: LeaseSpec = {};
  readonly #options: LeaderElectionOptions;
  readonly #lead: (signal: AbortSignal) => Promise<void>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Log;
  readonly #shortestMs: { readonly duration: number; readonly deadline: number };
  readonly #retryMs: number;
  readonly #renewMs: number;
  /**
   * The factor by which a lease lasts longer than configured. On a very busy machine, a leader may be unable to renew
   * in time, and would start and stop its work forever. So this factor doubles when the lease is lost without another
   * candidate taking it, and quick renewals shrink it back towards 1. It must not grow while this candidate leads,
   * because the others would take over after the shorter duration that the Lease records.
   */
  #durationFactor = 1;
  #observedLease: Lease | undefined;
  /** when we last saw the Lease change, by our own monotonic clock */
  #observedAtMs = 0;
  #renewedAtMs = 0;
  #leading = false;

  constructor(options: LeaderElectionOptions, lead: (signal: AbortSignal) => Promise<void>) {
    this.#options = options;
    this.#lead = lead;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? systemRandom;
    this.#log = (options.log ?? silentLog).child({
      lease: `${options.namespace}/${options.name}`,
      identity: options.identity,
    });
    this.#shortestMs = { duration: options.leaseDurationMs ?? 15_000, deadline: options.renewDeadlineMs ?? 10_000 };
    this.#retryMs = options.retryPeriodMs ?? 2_000;
    this.#renewMs = options.renewPeriodMs ?? this.#retryMs;
    const refuse = (why: string): never => {
      throw new UserError(`leader election: ${why}`);
    };
    if (this.#retryMs <= 0) refuse('the retry period must be greater than 0');
    if (this.#durationMs <= this.#deadlineMs) refuse('the lease duration must be greater than the renew deadline');
    if (this.#deadlineMs <= this.#retryMs * jitterFactor)
      refuse(`the renew deadline must be greater than ${jitterFactor} times the retry period`);
    if (this.#deadlineMs <= this.#renewMs) refuse('the renew deadline must be greater than the renew period');
  }

  get #durationMs(): number {
    return this.#shortestMs.duration * this.#durationFactor;
  }

  get #deadlineMs(): number {
    return this.#shortestMs.deadline * this.#durationFactor;
  }

  isLeader(): boolean {
    return this.#leading && this.#clock.monotonicMs() - this.#renewedAtMs < this.#durationMs;
  }

  async run(): Promise<void> {
    const { signal } = this.abort;
    while (!signal.aborted) {
      if (!this.#isCutOff() && (await this.#tryAcquireOrRenew())) await this.#term();
      if (this.#isTaken()) {
        await this.#follow();
        if (!this.#isTaken()) continue;
      }
      const pauseMs = this.#retryMs * (1 + this.#random.next() * (jitterFactor - 1));
      await sleep(pauseMs, this.#clock, signal).catch(() => {});
    }
  }

  #isCutOff(): boolean {
    return this.#options.witness?.isCutOff() === true;
  }

  /** True if another candidate holds the lease and it has not expired. */
  #isTaken(): boolean {
    const { holderIdentity = '' } = this.observed;
    return holderIdentity !== '' && holderIdentity !== this.#options.identity && this.#isValid();
  }

  /** Watches the Lease until it is released or expires. Returns early if the watch fails. */
  async #follow(): Promise<void> {
    const { client, namespace, name } = this.#options;
    const { controller: over, unlink } = linkedAbort([this.abort.signal]);
    let cancel = (): void => {};
    const checkExpiry = (): void => {
      if (!this.#isTaken()) over.abort();
      else cancel = this.#clock.after(this.#validMs, checkExpiry);
    };
    checkExpiry();
    const { witness } = this.#options;
    const stopChecking = witness && this.#clock.every(witnessCheckMs, () => this.#isTaken() || over.abort());
    const resourceVersion = this.#observedLease?.metadata?.resourceVersion ?? '';
    const options = { namespace, fieldSelector: `metadata.name=${name}`, resourceVersion, signal: over.signal };
    try {
      for await (const event of client.resource<Lease>(leases).watch(options)) {
        if (event.type === 'ERROR' || event.type === 'DELETED') break;
        if (event.type !== 'BOOKMARK') this.#observe(event.object);
        if (!this.#isTaken()) break;
      }
    } catch (error) {
      if (!over.signal.aborted) this.#log.debug({ error: messageOf(error) }, 'the lease cannot be watched');
    } finally {
      cancel();
      stopChecking?.();
      unlink();
    }
  }

  /** Runs from the start of the leadership until the lease is lost or released. */
  async #term(): Promise<void> {
    const term = new AbortController();
    this.#leading = true;
    this.#log.info({}, 'became leader');
    const leading = this.#lead(term.signal).catch((error: unknown) => {
      this.#log.error({ error: messageOf(error) }, 'the work of the leader failed; releasing the lease');
    });
    const { controller: over, unlink } = linkedAbort([this.abort.signal]);
    const whenEnded = leading.finally(() => over.abort());
    const isOver = (): boolean => over.signal.aborted;
    let renewed = true;
    let isCutOff = false;
    while (!isOver()) {
      isCutOff = await this.#waitForRenewal(renewed, over.signal);
      if (isOver() || isCutOff) break;
      renewed = await this.#tryAcquireOrRenew();
      if (!renewed && this.observed.holderIdentity !== this.#options.identity) break;
      const sinceMs = this.#clock.monotonicMs() - this.#renewedAtMs;
      if (sinceMs >= this.#deadlineMs) break;
      if (renewed && sinceMs < this.#shortestMs.deadline / 2)
        this.#durationFactor = Math.max(1, this.#durationFactor * durationFactorDecay);
    }
    const isLost = !isOver();
    const isLostWithoutRival = isLost && this.observed.holderIdentity === this.#options.identity;
    if (isLost) this.#log.warn({ leader: this.observed.holderIdentity }, 'lost the lease');
    unlink();
    term.abort(new Error('no longer the leader'));
    this.#leading = false;
    await whenEnded;
    // a leader that is cut off from the others cannot release the Lease; they take it over anyway
    if (!isCutOff) await this.#release();
    const factorMax = Math.max(1, durationMsMax / this.#shortestMs.duration);
    if (isLostWithoutRival) this.#durationFactor = Math.min(factorMax, this.#durationFactor * 2);
  }

  /** Waits until the next renewal. Returns true if the witness reports that this leader is cut off from the others. */
  async #waitForRenewal(renewed: boolean, signal: AbortSignal): Promise<boolean> {
    const { witness } = this.#options;
    // `waitForWitnessedRenewal` wakes only every `witnessCheckMs`, which is too rare for a short Lease
    if (witness !== undefined && renewed && this.#renewMs > 2 * witnessCheckMs)
      return waitForWitnessedRenewal(witness, this.#clock, this.#renewMs, signal);
    await sleep(renewed ? this.#renewMs : this.#retryMs, this.#clock, signal).catch(() => {});
    return this.#isCutOff();
  }

  async #tryAcquireOrRenew(): Promise<boolean> {
    const startedMs = this.#clock.monotonicMs();
    try {
      // A leader skips the GET and uses its own copy of the Lease: if that is outdated, the update gets a conflict.
      const held = this.isLeader() && this.#observedLease !== undefined;
      // A waiting candidate may read from the server's cache: if that copy is outdated, the update gets a conflict.
      const isWaiting = this.#observedLease !== undefined && !this.#leading;
      if (!held) this.#observe(await this.#request('GET', undefined, isWaiting ? '?resourceVersion=0' : ''));
      const lease = this.#observedLease;
      if (!lease) return false;
      const holder = this.observed.holderIdentity ?? '';
      if (holder !== '' && holder !== this.#options.identity && this.#isValid()) return false;
      this.#observe(await this.#request('PUT', { ...lease, spec: this.#nextSpec() }));
    } catch (error) {
      if (!(await this.#recover(error))) return false;
    }
    // Count from the start of the request, because other candidates may have seen the renewal at any time since.
    this.#renewedAtMs = startedMs;
    return true;
  }

  /** Handles a failed attempt. Returns true if the Lease did not exist and is now ours. */
  async #recover(error: unknown): Promise<boolean> {
    if (isNotFound(error)) {
      this.#observedLease = undefined;
      try {
        this.#observe(await this.#request('POST', this.#newLease()));
        return true;
      } catch (createError) {
        if (!isAlreadyExists(createError))
          this.#log.debug({ error: messageOf(createError) }, 'could not create the lease');
        return false;
      }
    }
    if (isConflict(error)) {
      try {
        this.#observe(await this.#request('GET', undefined));
      } catch (readError) {
        this.#log.debug({ error: messageOf(readError) }, 'could not read the lease');
      }
      return false;
    }
    if (!this.abort.signal.aborted) this.#log.debug({ error: messageOf(error) }, 'could not read or update the lease');
    return false;
  }

  /** the time until the lease expires, unless it is renewed */
  get #validMs(): number {
    const durationMs = (this.observed.leaseDurationSeconds ?? 0) * 1000;
    return this.#observedAtMs + durationMs - this.#clock.monotonicMs();
  }

  #isValid(): boolean {
    return this.#validMs > 0 && this.#options.witness?.isGone(this.observed.holderIdentity ?? '') !== true;
  }

  #observe(lease: Lease): void {
    const before = this.observed;
    const spec = lease.spec ?? {};
    this.#observedLease = lease;
    const changed =
      before.holderIdentity !== spec.holderIdentity ||
      before.renewTime !== spec.renewTime ||
      before.acquireTime !== spec.acquireTime;
    if (!changed) return;
    this.observed = spec;
    this.#observedAtMs = this.#clock.monotonicMs();
    const holder = spec.holderIdentity ?? '';
    if (holder !== '' && holder !== before.holderIdentity) this.#options.onNewLeader?.(holder);
  }

  #nextSpec(): LeaseSpec {
    const now = rfc3339Micro(this.#clock.nowMs());
    const isOurs = this.observed.holderIdentity === this.#options.identity;
    return {
      ...this.#observedLease?.spec,
      holderIdentity: this.#options.identity,
      leaseDurationSeconds: Math.ceil(this.#durationMs / 1000),
      renewTime: now,
      acquireTime: isOurs ? (this.observed.acquireTime ?? now) : now,
      leaseTransitions: (this.observed.leaseTransitions ?? 0) + (isOurs ? 0 : 1),
    };
  }

  #newLease(): Lease {
    const { name, namespace } = this.#options;
    this.observed = {};
    const spec = { ...this.#nextSpec(), leaseTransitions: 0 };
    return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name, namespace }, spec };
  }

  /** Releases the lease, so that others need not wait until it expires. */
  async #release(isRetry = false): Promise<void> {
    const limitMs = this.#options.witness === undefined ? Infinity : witnessedReleaseMs;
    try {
      if (isRetry) this.#observe(await this.#request('GET', undefined, '', limitMs));
      const lease = this.#observedLease;
      if (!lease || this.observed.holderIdentity !== this.#options.identity) return;
      const now = rfc3339Micro(this.#clock.nowMs());
      const spec = { ...lease.spec, holderIdentity: '', leaseDurationSeconds: 1, renewTime: now, acquireTime: now };
      this.#observe(await this.#request('PUT', { ...lease, spec }, '', limitMs));
      this.#log.info({}, 'released the lease');
    } catch (error) {
      // our copy is outdated if the response to the last renewal was lost
      if (isConflict(error) && !isRetry) await this.#release(true);
      else this.#log.debug({ error: messageOf(error) }, 'could not release the lease; it will expire');
    }
  }

  async #request(
    method: 'GET' | 'POST' | 'PUT',
    body: Lease | undefined,
    query = '',
    limitMs = Infinity,
  ): Promise<Lease> {
    const { client, namespace, name } = this.#options;
    const timeout = new AbortController();
    // Time out at the renew deadline at the latest, so that a leader steps down in time even if the server is slow.
    const leftMs = this.#leading ? this.#renewedAtMs + this.#deadlineMs - this.#clock.monotonicMs() : Infinity;
    const timeoutMs = Math.max(1, Math.min(leftMs, limitMs, Math.max(1_000, this.#deadlineMs / 2)));
    const cancel = this.#clock.after(timeoutMs, () => timeout.abort(new Error(`no answer within ${timeoutMs} ms`)));
    try {
      const path = `${resourcePath(leases, namespace, method === 'POST' ? '' : name)}${query}`;
      return await client.request<Lease>(method, path, body, timeout.signal);
    } finally {
      cancel();
    }
  }
}
