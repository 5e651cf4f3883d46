import { readFileSync } from 'node:fs';
import type { BackendEntry } from '../backend.ts';
import { tableEntries } from './table.ts';
import type { TableEntry } from './table.ts';

const batchEntries = 500;

/** A cursor over table files whose keys ascend from one file to the next. `head` is the next entry. */
class Run {
  readonly #blocks: Iterator<readonly TableEntry[], void>;
  #block: readonly TableEntry[] = [];
  #at = 0;
  head: TableEntry | undefined;

  constructor(files: readonly string[]) {
    this.#blocks = blocksOf(files);
    this.advance();
  }

  advance(): void {
    if (this.#at === this.#block.length) {
      this.#block = this.#blocks.next().value ?? [];
      this.#at = 0;
    }
    this.head = this.#block[this.#at++];
  }
}

function* blocksOf(files: readonly string[]): Generator<readonly TableEntry[], void> {
  for (const file of files) yield* tableEntries(readFileSync(file));
}

/** faster than `Buffer.compare` for short keys */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const common = Math.min(a.length, b.length);
  for (let i = 0; i < common; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
}

const compareRuns = ({ head: a }: Run, { head: b }: Run): number =>
  compareKeys(a!.key, b!.key) || b!.sequence - a!.sequence;

/**
 * Merges the tables of a database into its entries. The keys of each list of files ascend. This is several times as
 * fast as LevelDB's iterator, which allocates two buffers for each entry.
 */
export function* mergeTables(lists: readonly (readonly string[])[]): Generator<BackendEntry[], void> {
  const runs = lists
    .map((files) => new Run(files))
    .filter(({ head }) => head !== undefined)
    .sort(compareRuns);
  let batch: BackendEntry[] = [];
  let previous: TableEntry | undefined;
  for (let run = runs[0]; run !== undefined; run = runs[0]) {
    const entry = run.head!;
    const isNewest = previous === undefined || compareKeys(previous.key, entry.key) !== 0;
    if (isNewest && !entry.isDeletion) batch.push(entry);
    previous = entry;
    run.advance();
    if (run.head === undefined) runs.shift();
    else if (runs.length > 1 && compareRuns(run, runs[1]!) > 0) runs.sort(compareRuns);
    if (batch.length === batchEntries) {
      yield batch;
      batch = [];
    }
  }
  if (batch.length > 0) yield batch;
}
