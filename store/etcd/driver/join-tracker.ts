import { type Clock, sleep } from '../../../base/clock.ts';
import { Waiters } from '../../../base/time/waiters.ts';
import type { Publish } from '../state-machine/command.ts';
import { etcdError } from '../state-machine/errors.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import type { Proposer } from './proposer.ts';
import type { ReadBarrier } from './read-barrier.ts';

const pauseMs = 500;

export interface JoinTrackerOptions {
  readonly id: string;
  readonly state: () => StoreState;
  readonly clock: Clock;
  /** the request timeout */
  readonly timeoutMs: number;
  /** aborts when the member stops */
  readonly signal: AbortSignal;
}

/**
 * Tracks whether a member has finished joining its cluster. The member publishes its client URLs through the Raft log.
 * It has joined once its own store contains these URLs, because by then it has applied all entries that were committed
 * before its first start. Until then its store is empty or partial, and must not be used to serve clients.
 */
export class JoinTracker {
  /** resolves when the member has joined, and has contacted a quorum at least once since its process started */
  readonly ready: Promise<void>;
  readonly #options: JoinTrackerOptions;
  readonly #waiting = new Waiters();
  #resolveReady = (): void => {};
  #isDone = false;

  constructor(options: JoinTrackerOptions) {
    this.#options = options;
    this.ready = new Promise((resolve) => (this.#resolveReady = resolve));
  }

  /** true once the member has joined; it stays true even if the member is removed later */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Checks whether the member has joined. Call it at startup, and after each change of the member list. */
  check(): void {
    const { id, state } = this.#options;
    this.#isDone ||= (state().members.get(id)?.clientUrls.length ?? 0) > 0;
    if (this.#isDone) this.#waiting.wakeAll();
  }

  /** Resolves when the member has joined, or rejects after the request timeout. */
  async wait(): Promise<void> {
    const { clock, timeoutMs } = this.#options;
    if (!this.#isDone) await this.#waiting.wait(timeoutMs, clock);
    if (!this.#isDone) throw etcdError('not-joined');
  }

  start(publish: Publish, proposer: Proposer, barrier: ReadBarrier): void {
    this.#options.signal.addEventListener('abort', () => this.#waiting.wakeAll());
    const published = this.#repeat(() => this.#publish(publish, proposer));
    void this.#repeat(async () => {
      await this.wait();
      await barrier.wait();
      this.#resolveReady();
      // an earlier run of this member may have published other URLs, and stopped before it applied them
      await published;
      await this.#publish(publish, proposer);
    });
  }

  async #publish(publish: Publish, proposer: Proposer): Promise<void> {
    const { members, removed } = this.#options.state();
    const known = members.get(publish.id);
    const isSame = known?.name === publish.name && known.clientUrls.join() === publish.clientUrls.join();
    if (isSame || removed.has(publish.id)) return;
    if (known === undefined) throw etcdError('member-not-found');
    await proposer.submit({ publish });
  }

  /** Repeats an action that needs a leader, until it succeeds or the member stops. */
  async #repeat(action: () => Promise<void>): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      try {
        return await action();
      } catch {
        await sleep(pauseMs, clock, signal).catch(() => {});
      }
    }
  }
}
