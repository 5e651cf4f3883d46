import type { Backend, BackendEntry } from '../../backend/backend.ts';
import type { StoreMeta } from '../../mvcc/mvcc-store.ts';
import { DataInconsistencyError } from './errors.ts';
import { indexKey, jsonValue, metaKey, parseJson, parseRecord, recordKey, recordValue, readJson } from './records.ts';

type Image = AsyncIterable<readonly BackendEntry[]>;

const entryAt = (batch: readonly BackendEntry[], wanted: Uint8Array): BackendEntry | undefined =>
  batch.find(({ key }) => key.length === wanted.length && Buffer.compare(key, wanted) === 0);

/**
 * Yields the records of the leader's snapshot, and throws at their end if they lack this member's newest write. That
 * happens if other members were started from older copies of their data. The error protects the write's only copy.
 */
export async function* continuing(backend: Pick<Backend, 'get'>, image: Image): Image {
  const revision = (await readJson<StoreMeta>(backend, metaKey))?.revision ?? 0;
  const key = recordKey({ modRevision: revision, sub: 0 });
  const ours = await backend.get(key);
  // another version may have encoded the same record differently
  const encoded = (value: Uint8Array): Uint8Array => recordValue(parseRecord(key, value));
  let isSame: boolean | undefined;
  let isCompacted = false;
  for await (const batch of image) {
    const theirs = entryAt(batch, key);
    if (ours && theirs) isSame = Buffer.compare(encoded(ours), encoded(theirs.value)) === 0;
    const meta = entryAt(batch, metaKey);
    if (meta) isCompacted = parseJson<StoreMeta>(meta.value).compactRevision >= revision;
    yield batch;
  }
  if (ours === undefined || (isSame ?? isCompacted)) return;
  throw new DataInconsistencyError(
    `the leader's snapshot lacks this member's write at revision ${revision}, so their data differs. ` +
      "Keep a copy of this member's data directory, remove the member, and add a new one in its place",
  );
}

/**
 * Sets the applied index in an image (a snapshot's records) to `index`, so that the image covers the log up to there.
 * The image's own index may be lower, if the last entries had no effect on the store (such as a new leader's empty
 * entry). If it is higher, this generator throws, so the restore fails and the old state remains.
 */
export async function* imageAsOf(index: number, image: Image): Image {
  for await (const batch of image) {
    const own = entryAt(batch, indexKey);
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
