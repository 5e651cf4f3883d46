import type { Clock } from '../clock.ts';

/** A condition variable: callers wait until the next `wakeAll`, or until their timeout. */
export class Waiters {
  readonly #waiting = new Set<() => void>();

  wait(timeoutMs: number, clock: Clock): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const cancel = clock.after(timeoutMs, wake);
      this.#waiting.add(wake);
    });
  }

  wakeAll(): void {
    for (const wake of this.#waiting) wake();
  }
}
