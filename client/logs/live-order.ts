import type { Clock } from '../../base/clock.ts';
import type { LogLine } from './types.ts';

/** How long lines are buffered. Only lines that arrive within the same window are sorted by timestamp. */
const waitMs = 200;
/** `push` waits while this many lines are buffered. */
const linesMax = 20_000;

/** Buffers the lines of several live logs briefly, and sorts them by timestamp. */
export class LiveOrder {
  readonly #clock: Clock;
  #lines: LogLine[] = [];
  #isEnded = false;
  #wake: (() => void) | undefined;
  #blockedPushes: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when the buffer has space for more lines. */
  async push(lines: readonly LogLine[]): Promise<void> {
    for (const line of lines) this.#lines.push(line);
    this.#wake?.();
    while (this.#lines.length >= linesMax && !this.#isEnded) {
      await new Promise<void>((resolve) => this.#blockedPushes.push(resolve));
    }
  }

  /** Signals the end of the input. `batches` yields the remaining lines, then ends. */
  end(): void {
    this.#isEnded = true;
    this.#wake?.();
    for (const resolve of this.#blockedPushes.splice(0)) resolve();
  }

  async *batches(): AsyncGenerator<LogLine[], void, void> {
    for (;;) {
      if (this.#lines.length === 0) {
        if (this.#isEnded) return;
        await new Promise<void>((resolve) => (this.#wake = resolve));
        continue;
      }
      if (!this.#isEnded) {
        await new Promise<void>((resolve) => {
          const cancel = this.#clock.after(waitMs, resolve);
          this.#wake = () => {
            if (!this.#isEnded) return;
            cancel();
            resolve();
          };
        });
      }
      const lines = this.#lines;
      this.#lines = [];
      for (const resolve of this.#blockedPushes.splice(0)) resolve();
      yield lines.sort((a, b) => a.atMs - b.atMs);
    }
  }
}
