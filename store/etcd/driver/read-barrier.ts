import { type Clock, sleep } from '../../../base/clock.ts';
import { type RaftNode, RaftUnavailableError } from '../../../raft/runtime/types.ts';
import { etcdError, toGrpcError } from '../state-machine/errors.ts';

const retryPauseMs = 50;
/** the time before we retry a request, because it may be lost with its leader */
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

  /** Runs `read` at the read point. Reads that share a read point cost only one promise each. */
  at<T>(read: () => T | Promise<T>): Promise<T> {
    return this.#node
      .readBarrier(Math.min(attemptMs, this.#timeoutMs))
      .then(read, (error: unknown) => this.#retry(error).then(read));
  }

  async #retry(first: unknown): Promise<void> {
    // estimate the first attempt's duration, so that reads need not check the clock. Only a timeout takes long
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
