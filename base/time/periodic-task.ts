import type { Clock } from '../clock.ts';
import type { Log } from '../log.ts';
import { messageOf } from '../message-of.ts';

export interface PeriodicTaskOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** undefined if the work only runs on request */
  readonly periodMs: number | undefined;
  /** a verb phrase that completes the log message "could not …" */
  readonly what: string;
}

/** Repeats a round of work, and logs its failures. Rounds never overlap, and none begins after `stop`. */
export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  readonly #round: () => Promise<void>;
  /** the current round; it never rejects */
  #running: Promise<void> | undefined;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(options: PeriodicTaskOptions, round: () => Promise<void>) {
    this.#options = options;
    this.#round = round;
  }

  /** Starts the timer. */
  schedule(): this {
    const { periodMs, clock } = this.#options;
    if (periodMs !== undefined && !this.#isStopped) this.#cancel ??= clock.every(periodMs, () => void this.#run());
    return this;
  }

  /** Runs the first round, and then starts the timer. Throws if that round fails, so the caller can retry. */
  async start(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
    if (this.#isStopped || this.#cancel !== undefined) return;
    const first = this.#round();
    await this.#track(first.catch(() => {}));
    await first;
    this.schedule();
  }

  /** Runs a round at once, or after the current one. All calls during one round cause a single further round. */
  async now(): Promise<void> {
    await this.#running;
    if (!this.#isStopped) await this.#run();
  }

  /** Resolves when the current round has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel?.();
    await this.#running;
  }

  #run(): Promise<void> {
    const { log, what } = this.#options;
    const warn = (error: unknown): void => {
      if (!this.#isStopped) log.warn({ error: messageOf(error) }, `could not ${what}; trying again`);
    };
    return this.#running ?? this.#track(this.#round().catch(warn));
  }

  #track(round: Promise<void>): Promise<void> {
    this.#running = round.finally(() => (this.#running = undefined));
    return this.#running;
  }
}
