import { type Clock, sleep } from '../../../base/clock.ts';
import { type RaftNode, RaftUnavailableError } from '../../../raft/runtime/types.ts';
import { etcdError, toGrpcError } from '../state-machine/errors.ts';

const retryPauseMs = 50;
/** the timeout of one attempt; we then retry, because the request is lost if the leader fails */
const attemptMs = 2000;

/** errors after which a read can be retried */
const retryableKinds: ReadonlySet<RaftUnavailableError['kind']> = new Set(['no-leader', 'leader-changed', 'timeout']);

/**
 * Makes reads linearizable: it delays a read until this member has applied all earlier commits (the "read point").
 * Without a leader, it waits for one up to the request timeout. Reads that arrive together share one barrier in the
 * Raft node.
 */
export class ReadBarrier {
  readonly #node: RaftNode;
  readonly #timeoutMs: number;
  readonly #clock: Clock;

  constructor(node: RaftNode, timeoutMs: number, clock: Clock) {
    this.#node = node;
    this.#timeoutMs = timeoutMs;
    this.#clock = clock;
  }

  wait(): Promise<void> {
    return this.at(() => {});
  }

  /** Runs `read` at the read point. Not an async method, so that each read allocates only one promise. */
  at<T>(read: () => T | Promise<T>): Promise<T> {
    return this.#node
      .readBarrier(Math.min(attemptMs, this.#timeoutMs))
      .then(read, (error: unknown) => this.#retry(error).then(read));
  }

  async #retry(first: unknown): Promise<void> {
    // reads skip the clock for speed, so estimate the first attempt's duration: `attemptMs` for a timeout, else 0
    const usedMs = first instanceof RaftUnavailableError && first.kind === 'timeout' ? attemptMs : 0;
    const deadlineMs = this.#clock.monotonicMs() + this.#timeoutMs - usedMs;
    for (let error = first; ;) {
      if (!(error instanceof RaftUnavailableError) || !retryableKinds.has(error.kind)) throw toGrpcError(error);
      const leftMs = deadlineMs - this.#clock.monotonicMs();
      if (leftMs <= 0) throw etcdError('timeout');
      await sleep(Math.min(retryPauseMs, leftMs), this.#clock);
      try {
        await this.#node.readBarrier(Math.min(attemptMs, leftMs));
        return;
      } catch (again) {
        error = again;
      }
    }
  }
}
