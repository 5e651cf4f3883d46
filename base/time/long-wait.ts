/**
 * Reports what a slow command is waiting for.
 * The code that waits supplies the description, and the CLI command decides where to print it.
 */
import { systemClock, type Clock } from '../clock.ts';

const longWaitMs = 5000;

interface Wait {
  readonly what: () => string;
  /** true for a wait that contains other, more specific waits */
  readonly isOuter: boolean;
  isTold: boolean;
}

export class LongWaits {
  /** receives a line such as `Waiting for replica-2 to become ready`. If it is unset, waits are not tracked */
  tell: ((line: string) => void) | undefined;
  readonly #clock: Pick<Clock, 'after'>;
  readonly #waits = new Set<Wait>();

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** Awaits `work` and returns its result. If that takes long, reports once that the command waits for `what`. */
  async during<T>(what: string | (() => string), work: Promise<T>, isOuter = false): Promise<T> {
    if (this.tell === undefined) return work;
    const wait = { what: typeof what === 'string' ? () => what : what, isOuter, isTold: false };
    this.#waits.add(wait);
    const cancel = this.#clock.after(longWaitMs, () => this.#report(wait));
    try {
      return await work;
    } finally {
      cancel();
      this.#waits.delete(wait);
    }
  }

  /** Reports the unreported waits in one line. An outer wait is reported only if no inner wait is active. */
  #report(due: Wait): void {
    if (due.isTold) return;
    const inner = [...this.#waits].filter(({ isOuter }) => !isOuter);
    const unreported = (inner.length > 0 ? inner : [due]).filter(({ isTold }) => !isTold);
    for (const wait of unreported) wait.isTold = true;
    if (unreported.length > 0)
      this.tell?.(`Waiting for ${[...new Set(unreported.map(({ what }) => what()))].join(', ')}`);
  }
}

export const longWaits = new LongWaits(systemClock);
