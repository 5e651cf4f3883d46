import type { Random } from '../../base/random.ts';
import type { Kv, LeaseGrantResult, Outcome, Request } from '../../check/history.ts';
import { grpcCode } from '../../wire/grpc/server.ts';
import { CallError } from '../simulator/call-error.ts';
import type { SimCallError, SimClient } from '../simulator/types.ts';
import { RequestSource, type Drawn, type ClientState, type Weights } from './requests.ts';
import { takeLock } from './take-lock.ts';
import { isSorted } from './sorted.ts';
import { isRefusal, methods, responseOf, stateErrorOf, wireRequest, type WireAnswer } from '../../check/wire.ts';
import type { WorkloadParts } from './workload-parts.ts';

export interface WorkloadOptions {
  /** the average time between two operations of a client */
  readonly thinkMs: number;
  readonly weights: Weights;
  /** the chance that a request gets a short timeout (0.1 to 1.6 s) */
  readonly shortTimeoutShare: number;
}

const callTimeoutMs = 10_000;
const keepAliveTimeoutMs = 5_000;
const pauseAfterFailureMs = 100;
/**
 * A client sometimes delays its request until the next multiple of this interval, so that several clients send at the
 * same instant. Concurrent requests reveal bugs.
 */
const meetEveryMs = 1000;
const meetChance = 0.3;
/** The chance that a client sends a write to one member while its read from another member is still in flight. */
const overtakenChance = 0.06;
const overtakenMs = 100;
/** The pause before the first write that checks whether the cluster has recovered. */
const probeFirstMs = 100;
const probeEveryMs = 2500;

const isCallError = (error: unknown): error is SimCallError =>
  error instanceof Error && typeof (error as Partial<SimCallError>).code === 'number';

const readsOnly = (request: Request): boolean => request.kind === 'range' || request.kind === 'lease-keep-alive';

/** Returns the outcome that an error implies. */
export function outcomeOf(request: Request, error: SimCallError): Outcome {
  const { message: reason } = error;
  if (!error.sent) return { status: 'failed', reason };
  const stateError = stateErrorOf(reason);
  if (stateError !== undefined) return { status: 'error', error: stateError };
  return { status: isRefusal(reason) || readsOnly(request) ? 'failed' : 'unknown', reason };
}

/** A client that sends requests to one member, with pauses in between. It switches members if a request fails. */
export class WorkloadClient {
  readonly name: string;
  readonly index: number;
  /** the simulated time of the last successful operation */
  lastSuccessMs = 0;
  readonly #parts: WorkloadParts;
  readonly #options: WorkloadOptions;
  readonly #random: Random;
  readonly #source: RequestSource;
  readonly #client: SimClient;
  readonly #known: ClientState = { revision: 1, compactRevision: 0, lastDelete: 0, leases: [], seen: new Map() };
  #place: number;
  #stopped = false;
  #probing = false;
  #probes = 0;

  constructor(parts: WorkloadParts, options: WorkloadOptions, index: number) {
    this.#parts = parts;
    this.#options = options;
    this.index = index;
    this.name = `c${index}`;
    this.#random = parts.sim.random(`workload ${this.name}`);
    this.#source = new RequestSource(this.#random, this.name, options.weights);
    this.#client = parts.sim.client(this.name);
    this.#place = this.#random.below(Math.max(1, parts.places().length));
  }

  async run(): Promise<void> {
    const { sim } = this.#parts;
    while (!this.#stopped) {
      await sim.sleep(this.#thinkMs());
      if (this.#stopped) return;
      const drawn = this.#probing ? { request: this.#source.probe() } : this.#source.next(this.#known);
      const outcome = await this.#do(drawn);
      if (outcome.status === 'failed' || outcome.status === 'unknown') {
        this.#move();
        await sim.sleep(pauseAfterFailureMs * (0.5 + this.#random.next()));
      } else if (this.#random.next() < 0.02) this.#move();
      if (outcome.status === 'ok' && outcome.response.kind === 'lease-grant') await this.#useLease(outcome.response);
      if (!this.#probing && this.#random.next() < overtakenChance) await this.#overtakeRead();
    }
  }

  /**
   * Starts a read at another member, and writes the key through this client's own member while that read is in flight.
   * Then reads again at the other member. The second read must see the write.
   */
  async #overtakeRead(): Promise<void> {
    const places = this.#parts.places().filter(({ place }) => place !== this.#place);
    const there = places[this.#random.below(places.length)]?.place;
    if (there === undefined) return;
    const key = this.#source.key();
    const read = { request: { kind: 'range', key } } as const;
    const before = this.#do(read, there);
    await this.#parts.sim.sleep(overtakenMs * this.#random.next() ** 2);
    const { status } = await this.#do({ request: { kind: 'put', key, value: this.#source.value() } });
    if (status === 'ok' && !this.#stopped) await this.#do(read, there);
    await before;
  }

  async #useLease(granted: LeaseGrantResult): Promise<void> {
    const what = this.#random.next();
    if (what < 0.3) await this.#keepAliveAtExpiry(granted);
    else if (what < 0.6)
      await takeLock(
        this.#parts,
        { client: this.#client, index: this.index, place: this.#place },
        granted.lease,
        this.#random,
      );
  }

  /** Attaches a key to the lease, and sends a keep-alive at about the time at which the lease expires. */
  async #keepAliveAtExpiry({ lease, ttlSeconds }: LeaseGrantResult): Promise<void> {
    const put = { kind: 'put', key: this.#source.key(), value: this.#source.value(), lease } as const;
    const written = await this.#do({ request: put });
    await this.#parts.sim.sleep(ttlSeconds * 1000 + this.#random.below(900));
    if (written.status === 'ok' && !this.#probing && !this.#stopped)
      await this.#do({ request: { kind: 'lease-keep-alive', lease } });
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Switches to the recovery check: from now on, sends only writes that always succeed in a healthy cluster. */
  probe(): void {
    this.#probing = true;
    this.#probes = 0;
  }

  get knownRevision(): number {
    return this.#known.revision;
  }

  async #do(drawn: Drawn, place = this.#place): Promise<Outcome> {
    const { sim, recorder, stats } = this.#parts;
    const { request } = drawn;
    const member = sim.cluster.members[place]!;
    const finish = recorder.begin(this.index, member.name, member.starts, request);
    sim.trace(this.name, () => `→ ${member.name} ${JSON.stringify(request)}`);
    let outcome: Outcome;
    try {
      const answer =
        request.kind === 'lease-keep-alive' ? await this.#keepAlive(request) : await this.#call(drawn, place);
      this.#checkSorting(drawn, answer, place);
      const response = responseOf(request.kind, answer);
      // the history expects range results in key order, so undo the requested sorting
      if (drawn.sorting && response.kind === 'range') byKey(response.kvs as Kv[]);
      outcome = { status: 'ok', response };
    } catch (error) {
      if (!isCallError(error)) throw error;
      outcome = outcomeOf(request, error);
    }
    finish(outcome);
    stats.operation(request.kind, outcome.status);
    this.#learn(request, outcome);
    if (outcome.status === 'ok') this.lastSuccessMs = sim.nowMs;
    sim.trace(this.name, () => `← ${member.name} ${JSON.stringify(outcome)}`);
    return outcome;
  }

  #call({ request, sorting, physical }: Drawn, place: number): Promise<WireAnswer> {
    const hasShortTimeout = this.#random.next() < this.#options.shortTimeoutShare;
    const timeoutMs = hasShortTimeout ? 100 + this.#random.below(1500) : callTimeoutMs;
    const body = request.kind === 'compact' ? { ...wireRequest(request), physical } : wireRequest(request, sorting);
    const metadata: Record<string, string> = this.#random.next() < 0.1 ? { hasleader: 'true' } : {};
    return this.#client.call<WireAnswer>(place, methods[request.kind], body, { timeoutMs, metadata });
  }

  /** Sends one keep-alive on a new stream. */
  #keepAlive(request: Request): Promise<WireAnswer> {
    const { sim } = this.#parts;
    return new Promise((resolve, reject) => {
      const settle = (action: () => void): void => {
        cancelTimeout();
        stream.cancel();
        action();
      };
      const stream = this.#client.stream<object, WireAnswer>(this.#place, methods['lease-keep-alive'], {
        onMessage: (answer) => settle(() => resolve(answer)),
        onEnd: (error) =>
          settle(() =>
            reject(error ?? new CallError(grpcCode.unavailable, 'the keep-alive stream ended without an answer', true)),
          ),
      });
      const cancelTimeout = sim.after(keepAliveTimeoutMs, () =>
        settle(() => reject(new CallError(grpcCode.deadlineExceeded, 'no answer to a keep-alive', true))),
      );
      stream.send(wireRequest(request));
    });
  }

  #checkSorting({ request, sorting }: Drawn, answer: WireAnswer, place: number): void {
    if (sorting === undefined || isSorted(answer.kvs ?? [], sorting)) return;
    const { sim } = this.#parts;
    const error = new Error(`the answer to ${JSON.stringify(request)} is not sorted by ${JSON.stringify(sorting)}`);
    sim.fail({ kind: 'check', timeMs: sim.nowMs, place, error });
  }

  #learn(request: Request, outcome: Outcome): void {
    const { leases, seen } = this.#known;
    const drop = (lease: string): void => {
      const at = leases.indexOf(lease);
      if (at >= 0) leases.splice(at, 1);
    };
    if (outcome.status === 'error') {
      if (outcome.error !== 'lease-not-found') return;
      // sometimes the client keeps the expired lease and uses it again, which must fail
      if (leases.length > 0 && this.#random.next() < 0.7) leases.shift();
      return;
    }
    if (outcome.status !== 'ok') {
      // a grant with an unknown outcome may have succeeded, so use its lease in later requests
      if (outcome.status === 'unknown' && request.kind === 'lease-grant' && request.lease !== '0')
        leases.push(request.lease);
      return;
    }
    const { response } = outcome;
    this.#known.revision = Math.max(this.#known.revision, response.revision);
    if (response.kind === 'lease-grant') leases.push(response.lease);
    if (response.kind === 'lease-keep-alive' && response.ttlSeconds === 0 && request.kind === 'lease-keep-alive')
      drop(request.lease);
    if (request.kind === 'lease-revoke') drop(request.lease);
    if (response.kind === 'delete' && response.deleted > 0) this.#known.lastDelete = response.revision;
    if (request.kind === 'compact') this.#known.compactRevision = request.revision;
    if (response.kind === 'range') for (const kv of response.kvs) seen.set(kv.key, kv);
  }

  #thinkMs(): number {
    if (this.#probing) return this.#probes++ === 0 ? probeFirstMs : probeEveryMs;
    const { thinkMs } = this.#options;
    const draw = this.#random.next();
    if (draw < meetChance) return meetEveryMs - (this.#parts.sim.nowMs % meetEveryMs);
    // sometimes do not pause, which makes a burst of requests
    return draw < meetChance + 0.2 ? 0 : thinkMs * 2 * this.#random.next();
  }

  #move(): void {
    const places = this.#parts.places();
    if (places.length > 0) this.#place = places[this.#random.below(places.length)]!.place;
  }
}

const byKey = (kvs: Kv[]): Kv[] => kvs.sort((a, b) => (a.key < b.key ? -1 : 1));
