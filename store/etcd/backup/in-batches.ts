import type { BackendEntry } from '../../backend/backend.ts';

const batchBytes = 1024 * 1024;

/** Yields the entries in batches of about 1 MiB, for consumers that take an asynchronous source. */
// oxlint-disable-next-line typescript/require-await
export async function* inBatches(entries: Iterable<BackendEntry>): AsyncGenerator<readonly BackendEntry[]> {
  let batch: BackendEntry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    batch.push(entry);
    bytes += entry.key.length + entry.value.length;
    if (bytes < batchBytes) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}
