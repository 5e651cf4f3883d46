import { sleep, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { systemRandom } from '../../base/random.ts';
import { Backoff } from '../../client/backoff.ts';

/** How long to wait for more changes before a sync. Changes come in bursts, for example during a rollout. */
const gatherMs = 20;
const retryBounds = { baseMs: 500, maxMs: 30_000 };

export interface SyncLoopOptions {
  /** resolves once all API objects that `sync` reads have been loaded */
  readonly ready: () => Promise<void>;
  /** updates the kernel's rules */
  readonly sync: () => Promise<void>;
  /** the log messages for a failed sync, and for the first success after a failure */
  readonly texts: { readonly fails: string; readonly works: string };
  readonly log: Log;
}

/** Calls `sync` after changes, one call at a time, and again after a failure. */
export class SyncLoop {
  /** resolves when the first rules are in effect */
  readonly started: Promise<void>;
  readonly #options: SyncLoopOptions;
  readonly #abort = new AbortController();
  readonly #backoff = new Backoff(retryBounds, systemRandom);
  #hasStarted = (): void => {};
  #isWanted = false;
  #running: Promise<void> | undefined;
  /** the error message of the last sync; undefined if it succeeded */
  #failure: string | undefined;

  constructor(options: SyncLoopOptions) {
    this.#options = options;
    this.started = new Promise((resolve) => (this.#hasStarted = resolve));
  }

  /** Call this after each change. */
  wake(): void {
    this.#isWanted = true;
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
      if (this.#isWanted && !this.#abort.signal.aborted) this.wake();
    });
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    const { ready, sync, texts, log } = this.#options;
    try {
      await ready();
      await sleep(gatherMs, systemClock, signal);
      this.#isWanted = false;
      await sync();
      this.#hasStarted();
      this.#backoff.reset();
      if (this.#failure !== undefined) log.info({}, texts.works);
      this.#failure = undefined;
    } catch (error) {
      if (signal.aborted) return;
      const why = messageOf(error);
      if (why !== this.#failure) log.error({ error: why }, `${texts.fails}; trying again`);
      this.#failure = why;
      this.#isWanted = true;
      await sleep(this.#backoff.nextMs(), systemClock, signal).catch(() => {});
    }
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#running;
  }
}
