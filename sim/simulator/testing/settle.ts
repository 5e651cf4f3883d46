import type { EventQueue } from '../event-queue.ts';

/** Runs the queue's events until the promise settles. For tests of one component, without a whole simulator. */
export async function settle<T>(queue: EventQueue, promise: Promise<T>): Promise<T> {
  const state = { settled: false };
  const noted = promise.finally(() => (state.settled = true));
  noted.catch(() => {});
  while (!state.settled) {
    await new Promise((resolve) => setImmediate(resolve));
    if (!state.settled) queue.step(Infinity);
  }
  return noted;
}
