/** Yields the items in arrays of at most `size`, for consumers that take an asynchronous source. */
// oxlint-disable-next-line typescript/require-await
export async function* inBatches<T>(items: Iterable<T>, size: number): AsyncGenerator<readonly T[]> {
  let batch: T[] = [];
  for (const item of items) {
    batch.push(item);
    if (batch.length < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
