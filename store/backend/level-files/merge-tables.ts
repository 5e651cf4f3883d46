import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { VisitEntry } from '../backend.ts';
import { BlockCursor, dataBlocks } from './table.ts';

/** After reading this much, the merge lets other work run. */
const turnBytes = 512 * 1024;

/** A cursor over table files whose keys ascend from one file to the next. */
class Run {
  readonly entry = new BlockCursor();
  readonly #blocks: Iterator<void, void>;

  constructor(files: readonly string[]) {
    this.#blocks = this.#openBlocks(files);
  }

  /** Moves to the next entry; returns false at the end. */
  advance(): boolean {
    while (!this.entry.next()) if (this.#blocks.next().done === true) return false;
    return true;
  }

  *#openBlocks(files: readonly string[]): Generator<void, void> {
    for (const file of files) {
      const table = readFileSync(file);
      for (const block of dataBlocks(table)) yield this.entry.open(table, block);
    }
  }
}

/** faster than `Buffer.compare` for short keys */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const common = Math.min(a.length, b.length);
  for (let i = 0; i < common; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
}

const compareRuns = ({ entry: a }: Run, { entry: b }: Run): number =>
  compareKeys(a.key, b.key) || b.sequence - a.sequence;

/** Merges several `Run` cursors, and visits the newest entry of each key. */
class Merge {
  /** sorted by their current entries */
  readonly #runs: Run[];
  /** a copy of the previous key. Its empty initial value matches no key, because LevelDB has no empty keys */
  #previous = new Uint8Array(0);

  constructor(runs: readonly Run[]) {
    this.#runs = runs.filter((run) => run.advance()).sort(compareRuns);
  }

  /** Visits about `turnBytes` of entries. Returns true if more follow. */
  step(visit: VisitEntry): boolean {
    const runs = this.#runs;
    for (let bytes = 0; runs.length > 0 && bytes < turnBytes;) {
      const run = runs[0]!;
      const { key, value, isDeletion } = run.entry;
      bytes += key.length + value.length;
      if (compareKeys(this.#previous, key) !== 0 && !isDeletion) visit(key, value);
      if (this.#previous.length !== key.length) this.#previous = new Uint8Array(key.length);
      this.#previous.set(key);
      if (!run.advance()) runs.shift();
      else if (runs.length > 1 && compareRuns(run, runs[1]!) > 0) runs.sort(compareRuns);
    }
    return runs.length > 0;
  }
}

/**
 * Visits the entries of a database in order, by merging its tables. Each of `lists` must have its files in key order.
 * This is several times as fast as LevelDB's iterator, which allocates two buffers for each entry.
 */
export async function mergeTables(lists: readonly (readonly string[])[], visit: VisitEntry): Promise<void> {
  const merge = new Merge(lists.map((files) => new Run(files)));
  while (merge.step(visit)) await setImmediate();
}
