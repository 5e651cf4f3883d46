import { sleep, systemClock } from '../../base/clock.ts';

/** On a busy machine, a browser needs this long. */
const loadMsMax = 2000;
/** The initial wait, because the dashboard opens a browser when it starts. */
const startMsMax = 1000;
const pollMs = 10;

/** Gives a page's first view priority over reading objects in the background. */
export class PageLoading {
  #endMs = systemClock.monotonicMs() + startMsMax;

  /** Called when a browser asks for the page. */
  begins(): void {
    this.#endMs = systemClock.monotonicMs() + loadMsMax;
  }

  /** Called when the first view has received its data. */
  ends(): void {
    this.#endMs = -Infinity;
  }

  /** Resolves when no page loads, after a turn of the event loop. */
  async over(): Promise<void> {
    await new Promise<void>((resolve) => void setImmediate(resolve));
    while (systemClock.monotonicMs() < this.#endMs) await sleep(pollMs);
  }
}
