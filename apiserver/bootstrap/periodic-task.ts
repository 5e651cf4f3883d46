import type { Clock } from '../../base/clock.ts';

export interface PeriodicTaskOptions {
  readonly periodMs: number;
  readonly clock: Clock;
  readonly round: () => Promise<void>;
  /** receives the errors of all rounds but the first */
  readonly onError: (error: unknown) => void;
}

/** Repeats a round of work. Rounds never overlap, and none begins after `stop`. */
export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  #running: Promise<void> | undefined;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
  }

  /** Runs the first round, and then starts the timer. Throws if that round fails, so the caller can retry. */
  async start(): Promise<void> {
    const { periodMs, clock, onError } = this.#options;
    if (!this.#isStopped) await this.#run();
    if (this.#isStopped) return;
    this.#cancel ??= clock.every(periodMs, () => {
      if (this.#running === undefined) this.#run().catch(onError);
    });
  }

  /** Resolves when the running round has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel?.();
    await this.#running?.catch(() => {});
  }

  #run(): Promise<void> {
    return (this.#running ??= this.#options.round().finally(() => (this.#running = undefined)));
  }
}
