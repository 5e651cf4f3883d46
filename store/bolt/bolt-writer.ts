import { assert } from '../../base/assert.ts';
import { bucketFlag, encodeMetaPage, pageBytes, pageFlag, writePageHeader, type BoltEntry } from './format.ts';
import { encodePage, TreeWriter, type PageContent, type PageSink } from './tree-writer.ts';

export interface BoltBucket {
  readonly name: string;
  /** yields the entries in batches, sorted by key; each call must yield the same entries */
  entries(): AsyncIterable<readonly BoltEntry[]>;
}

/** The layout of a file, which must be known before its first byte is written. */
export interface BoltPlan {
  readonly buckets: readonly BoltBucket[];
  readonly root: number;
  readonly pageCount: number;
  /** the size of the whole file */
  readonly bytes: number;
}

/** the freelist's page, after the two meta pages */
const freelistPage = 2;
const firstTreePage = 3;
/** the transaction id of the newer meta page; the id of the older one is lower by one */
const transaction = 2;
const chunkBytes = 64 * 1024;

const pagesOf = (bytes: number): number => Math.max(1, Math.ceil(bytes / pageBytes));

/** Assigns page ids without encoding the pages, to plan the layout. */
class PageCounter implements PageSink {
  next = firstTreePage;

  put(_content: PageContent, bytes: number): number {
    const id = this.next;
    this.next += pagesOf(bytes);
    return id;
  }
}

/** Joins pages into chunks, in order. */
class PageCollector implements PageSink {
  readonly #counter = new PageCounter();
  #chunk = Buffer.alloc(chunkBytes);
  #used = 0;
  #full: Buffer[] = [];

  put(content: PageContent, bytes: number): number {
    const id = this.#counter.put(content, bytes);
    encodePage(this.#reserve(pagesOf(bytes) * pageBytes), id, content);
    return id;
  }

  /** Returns finished chunks; with `all`, also the last, incomplete one. */
  take(all = false): Buffer[] {
    if (all) this.#close();
    const full = this.#full;
    this.#full = [];
    return full;
  }

  #reserve(bytes: number): Buffer {
    if (this.#used + bytes > this.#chunk.length) {
      this.#close();
      // a page with a very large value can exceed the chunk size, and gets a chunk of its own
      if (bytes > chunkBytes) this.#chunk = Buffer.alloc(bytes);
    }
    const room = this.#chunk.subarray(this.#used, this.#used + bytes);
    this.#used += bytes;
    return room;
  }

  #close(): void {
    if (this.#used > 0) this.#full.push(this.#chunk.subarray(0, this.#used));
    this.#chunk = Buffer.alloc(chunkBytes);
    this.#used = 0;
  }
}

/**
 * Writes the tree of each bucket to `sink`, then the root bucket's tree. Yields the items of `step()` after each batch.
 */
async function* writeTrees<T>(
  buckets: readonly BoltBucket[],
  sink: PageSink,
  step: () => Iterable<T>,
): AsyncGenerator<T, number, undefined> {
  const root = new TreeWriter(sink);
  for (const bucket of buckets) {
    const tree = new TreeWriter(sink);
    for await (const batch of bucket.entries()) {
      for (const { key, value } of batch) tree.add(key, value);
      yield* step();
    }
    root.add(Buffer.from(bucket.name), tree.finishBucket(), bucketFlag);
  }
  return root.finishTree();
}

/**
 * Reads all entries once to compute the layout, because the meta pages at the start of the file refer to its last
 * pages. `writeBolt` then reads the entries again. So we can stream a database of any size, with a few pages in memory
 * and no temporary file.
 */
export async function planBolt(unsorted: readonly BoltBucket[]): Promise<BoltPlan> {
  const buckets = [...unsorted].sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));
  const counter = new PageCounter();
  const trees = writeTrees(buckets, counter, () => [] as never[]);
  const { value: root } = await trees.next();
  assert(root !== undefined, 'the counting pass returns the root page without yielding');
  return { buckets, root, pageCount: counter.next, bytes: counter.next * pageBytes };
}

function head({ root, pageCount }: BoltPlan): Buffer {
  const freelist = Buffer.alloc(pageBytes);
  writePageHeader(freelist, freelistPage, pageFlag.freelist, 0, 0);
  const meta = { root, pageCount, freelist: freelistPage };
  return Buffer.concat([
    encodeMetaPage(0, { ...meta, transaction }),
    encodeMetaPage(1, { ...meta, transaction: transaction - 1 }),
    freelist,
  ]);
}

/** Yields the file in chunks of about 64 KiB. Throws if the entries differ from those of the plan. */
export async function* writeBolt(plan: BoltPlan): AsyncGenerator<Uint8Array, void, undefined> {
  yield head(plan);
  let bytes = firstTreePage * pageBytes;
  const collector = new PageCollector();
  const trees = writeTrees(plan.buckets, collector, () => collector.take());
  for (;;) {
    const { done, value } = await trees.next();
    if (done === true) {
      assert(value === plan.root, 'the entries are the same as when the layout was planned');
      break;
    }
    bytes += value.length;
    yield value;
  }
  for (const chunk of collector.take(true)) {
    bytes += chunk.length;
    yield chunk;
  }
  assert(bytes === plan.bytes, 'the file is as long as planned');
}
