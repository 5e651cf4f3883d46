import { systemClock } from '../../base/clock.ts';

/** Lets one loop sleep until `ring` is called. Several calls while the loop is busy count as one. */
export class WakeSignal {
  #isRung = false;
  #wake = (): void => {};

  ring(): void {
    this.#isRung = true;
    this.#wake();
  }

  /** Resolves at the next `ring` or after `limitMs`; at once if `ring` was called since the last wait. */
  async wait(limitMs?: number): Promise<void> {
    if (!this.#isRung) {
      await new Promise<void>((resolve) => {
        const cancel = limitMs === undefined ? () => {} : systemClock.after(limitMs, resolve);
        this.#wake = () => {
          cancel();
          resolve();
        };
      });
    }
    this.#isRung = false;
    this.#wake = () => {};
  }
}
