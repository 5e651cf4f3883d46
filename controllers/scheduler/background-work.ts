/** Tracks promises that run in the background, so that the caller can limit their number or wait for them. */
export class BackgroundWork {
  readonly #running = new Set<Promise<void>>();

  add(work: Promise<void>): void {
    const tracked = work.finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }

  /** Resolves when fewer than `max` tasks are still running. */
  async below(max: number): Promise<void> {
    while (this.#running.size >= max) await Promise.race(this.#running);
  }
}
