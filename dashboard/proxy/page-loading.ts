import { sleep, systemClock } from '../../base/clock.ts';
import { nextTurn } from '../../base/time/slices.ts';

/** The longest time that background work pauses for a page load. Loading can take this long on a busy machine. */
const loadMsMax = 2000;
/** How long background work pauses at startup, while the dashboard launches a browser. */
const startMsMax = 1000;
const pollMs = 10;

/** Pauses the background reading of objects while a browser loads the page, so that the first view appears sooner. */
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

  /** Yields to the event loop, and then resolves as soon as no page is loading. */
  async over(): Promise<void> {
    await nextTurn();
    while (systemClock.monotonicMs() < this.#endMs) await sleep(pollMs);
  }
}
