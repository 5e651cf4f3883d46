import type { LogIndex, ReadState } from '../core/types.ts';
import { RaftUnavailableError } from './types.ts';

/** The maximum number of waiting reads; further ones are refused. */
const waitersMax = 100_000;

/**
 * Consecutive reads whose deadlines fall in the same millisecond. They share a promise, because reads often come in
 * bursts.
 */
interface Waiter {
  readonly deadlineMs: number;
  readonly promise: Promise<LogIndex>;
  callers: number;
  resolve(index: LogIndex): void;
  reject(error: Error): void;
}

export interface ReadBarrierHost {
  readIndex(context: string): 'accepted' | 'dropped';
  appliedIndex(): LogIndex;
  leader(): string;
  nowMs(): number;
  /** schedules a turn of the member's processing loop, which calls `startRound` */
  wake(): void;
}

/**
 * Linearizable reads by ReadIndex (Raft paper, section 8). All callers that arrived before a round started share it:
 *
 *     collecting --startRound--> round --onReadState(index)--> confirmed --applied >= index--> resolved
 *
 * There is one round at a time. We repeat it with a new context if the leader changes or no answer
 * comes. An answer to any of its contexts is valid, because all callers arrived before the first request was sent.
 */
export class ReadBarrier {
  readonly #host: ReadBarrierHost;
  /** unique for each start of this member, so that answers to an earlier process do not count */
  readonly #contextPrefix: string;
  readonly #retryMs: number;
  #counter = 0;
  #collecting: Waiter[] = [];
  #round: { waiters: Waiter[]; contexts: Set<string>; askedAtMs: number } | undefined;
  #confirmed: { index: LogIndex; waiters: Waiter[] }[] = [];
  #count = 0;

  constructor(host: ReadBarrierHost, contextPrefix: string, retryMs: number) {
    this.#host = host;
    this.#contextPrefix = contextPrefix;
    this.#retryMs = retryMs;
  }

  get isBusy(): boolean {
    return this.#count > 0;
  }

  wait(timeoutMs: number): Promise<LogIndex> {
    if (this.#count >= waitersMax) {
      return Promise.reject(new RaftUnavailableError('too-many', `more than ${waitersMax} reads are already waiting`));
    }
    this.#count++;
    const deadlineMs = Math.ceil(this.#host.nowMs() + timeoutMs);
    const last = this.#collecting.at(-1);
    if (last?.deadlineMs === deadlineMs) {
      last.callers++;
      return last.promise;
    }
    const waiter = { ...Promise.withResolvers<LogIndex>(), deadlineMs, callers: 1 };
    this.#collecting.push(waiter);
    if (this.#round === undefined) this.#host.wake();
    return waiter.promise;
  }

  /** Starts a round if reads are waiting and no round is in progress. The member's loop calls it once per turn. */
  startRound(): void {
    if (this.#round !== undefined || this.#collecting.length === 0) return;
    this.#round = { waiters: this.#collecting, contexts: new Set(), askedAtMs: 0 };
    this.#collecting = [];
    this.ask();
  }

  /**
   * Sends the current round's ReadIndex request. Also call it after a change of leader, because the new leader has not
   * seen the request.
   */
  ask(): void {
    const round = this.#round;
    if (round === undefined) return;
    const context = `${this.#contextPrefix}-${++this.#counter}`;
    if (this.#host.readIndex(context) === 'dropped') return;
    round.contexts.add(context);
    round.askedAtMs = this.#host.nowMs();
  }

  onReadState({ index, context }: ReadState): void {
    const round = this.#round;
    if (round === undefined || !round.contexts.has(context)) return;
    this.#round = undefined;
    this.#confirmed.push({ index, waiters: round.waiters });
    this.onApplied();
    if (this.#collecting.length > 0) this.#host.wake();
  }

  onApplied(): void {
    const applied = this.#host.appliedIndex();
    if (!this.#confirmed.some(({ index }) => index <= applied)) return;
    const ready = this.#confirmed.filter(({ index }) => index <= applied);
    this.#confirmed = this.#confirmed.filter(({ index }) => index > applied);
    for (const { index, waiters } of ready) {
      this.#count -= callersOf(waiters);
      for (const waiter of waiters) waiter.resolve(index);
    }
  }

  /** Rejects reads that waited too long, and repeats the round if no response came. */
  onTick(): void {
    if (this.#count === 0) return;
    const nowMs = this.#host.nowMs();
    this.#collecting = this.#expire(this.#collecting, nowMs);
    for (const confirmed of this.#confirmed) confirmed.waiters = this.#expire(confirmed.waiters, nowMs);
    this.#confirmed = this.#confirmed.filter(({ waiters }) => waiters.length > 0);
    if (this.#round === undefined) return;
    this.#round.waiters = this.#expire(this.#round.waiters, nowMs);
    if (this.#round.waiters.length === 0) {
      this.#round = undefined;
      if (this.#collecting.length > 0) this.#host.wake();
    } else if (nowMs - this.#round.askedAtMs >= this.#retryMs) this.ask();
  }

  stop(error: RaftUnavailableError): void {
    const all = [this.#collecting, this.#round?.waiters ?? [], ...this.#confirmed.map(({ waiters }) => waiters)].flat();
    this.#collecting = [];
    this.#round = undefined;
    this.#confirmed = [];
    this.#count = 0;
    for (const waiter of all) waiter.reject(error);
  }

  #expire(waiters: Waiter[], nowMs: number): Waiter[] {
    if (!waiters.some(({ deadlineMs }) => deadlineMs <= nowMs)) return waiters;
    const late = waiters.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    this.#count -= callersOf(late);
    const error =
      this.#host.leader() === ''
        ? new RaftUnavailableError('no-leader', 'no leader: a linearizable read is not possible now')
        : new RaftUnavailableError(
            'timeout',
            `leader ${this.#host.leader()} did not confirm the read in time, or this member lags`,
          );
    for (const waiter of late) waiter.reject(error);
    return waiters.filter(({ deadlineMs }) => deadlineMs > nowMs);
  }
}

const callersOf = (waiters: readonly Waiter[]): number => waiters.reduce((sum, { callers }) => sum + callers, 0);
