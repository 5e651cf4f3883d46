import type { BackendEntry } from '../../backend/backend.ts';
import { indexKey, jsonValue, parseJson } from './records.ts';

/**
 * Sets the applied index in an image (a snapshot's records) to `index`, so that the image covers the log up to there.
 * The image's own index may be lower, if the last entries had no effect on the store (such as a new leader's empty
 * entry). If it is higher, this generator throws, so the restore fails and the old state remains.
 */
export async function* imageAsOf(
  index: number,
  image: AsyncIterable<readonly BackendEntry[]>,
): AsyncIterable<readonly BackendEntry[]> {
  for await (const batch of image) {
    const own = batch.find(({ key }) => Buffer.compare(key, indexKey) === 0);
    const applied = own === undefined ? 0 : parseJson<number>(own.value);
    if (applied > index) throw new Error(`the snapshot of index ${index} holds a store applied up to ${applied}`);
    yield own === undefined ? batch : batch.filter((entry) => entry !== own);
  }
  yield [{ key: indexKey, value: jsonValue(index) }];
}

/** Calls `close` when the iteration ends. Unlike a generator's `finally`, this works even if no chunk was read. */
export function closingAfter(image: AsyncIterable<Uint8Array>, close: () => Promise<void>): AsyncIterable<Uint8Array> {
  async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield* image;
    } finally {
      await close();
    }
  }
  const inner = chunks();
  const iterator: AsyncIterator<Uint8Array, void> = {
    next: () => inner.next(),
    return: async () => {
      await inner.return();
      await close();
      return { done: true, value: undefined };
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
}
