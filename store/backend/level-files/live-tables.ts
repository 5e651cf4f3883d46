import type { ClassicLevel } from 'classic-level';
import { tableFile } from './manifest.ts';

export interface LiveTables {
  /** the SSTable files. The files within a list are in key order, but different lists may overlap in their keys */
  readonly lists: readonly (readonly string[])[];
  release(): Promise<void>;
}

/**
 * Lists the SSTables of an open database, and keeps LevelDB from deleting them until `release`. They contain everything
 * written before the database was opened, because opening turns the write-ahead logs into tables.
 */
export async function holdLiveTables(db: ClassicLevel<Uint8Array, Uint8Array>): Promise<LiveTables> {
  const listing = db.getProperty('leveldb.sstables');
  // pin the tables: LevelDB compacts them in the background, but deletes none that an open iterator may need
  const iterator = db.iterator();
  if (listing !== db.getProperty('leveldb.sstables')) {
    await iterator.close();
    return holdLiveTables(db);
  }
  const fileOf = (number: string): string => tableFile(db.location, Number(number));
  const levels = listing.split(/^--- level \d+ ---$/m).slice(1);
  const [first = [], ...others] = levels.map((lines) => (lines.match(/(?<=^ )\d+/gm) ?? []).map(fileOf));
  // one list per level, except for level 0: its tables can overlap, so each of them gets its own list
  return { lists: [...first.map((file) => [file]), ...others], release: () => iterator.close() };
}
