/** Tracks promises that run in the background, so that the caller can limit their number or wait for them. */
export class BackgroundWork {
  #running = 0;
  /** the callers of `below`. `Promise.race` would leave a callback on each slow task whenever another task ends */
  readonly #waiting: (() => void)[] = [];

  add(work: Promise<void>): void {
    this.#running++;
    void work.finally(() => {
      this.#running--;
      for (const wake of this.#waiting.splice(0)) wake();
    });
  }

  /** Resolves when fewer than `max` tasks are still running. */
  async below(max: number): Promise<void> {
    while (this.#running >= max) await new Promise<void>((wake) => this.#waiting.push(wake));
  }
}
