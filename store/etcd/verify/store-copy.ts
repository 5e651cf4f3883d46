import { copyFileSync, existsSync, linkSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

export interface StoreCopy {
  readonly directory: string;
  remove(): void;
}

const isTable = (name: string): boolean => /\.(ldb|sst)$/.test(name);
/** the lock file and LevelDB's info logs */
const isLeftOut = (name: string): boolean => name === 'LOCK' || name.startsWith('LOG');

const prefix = '.verify-';

function makeTempDir(store: string): string {
  const beside = dirname(store);
  try {
    // delete leftovers of a killed run. No other run is active, because the directory is locked
    for (const name of readdirSync(beside).filter((found) => found.startsWith(prefix))) {
      rmSync(join(beside, name), { recursive: true, force: true });
    }
    // use the same file system, so that we can link tables instead of copying them
    return mkdtempSync(join(beside, prefix));
  } catch {
    return mkdtempSync(join(tmpdir(), 'kuorum-verify-'));
  }
}

function linkOrCopy(from: string, to: string, link: boolean): void {
  try {
    if (link) return linkSync(from, to);
  } catch {
    // linking fails across file systems, so copy instead
  }
  copyFileSync(from, to);
}

/**
 * Copies the store, because opening a LevelDB database modifies its files. Table files never change, so they are
 * hard-linked instead of copied.
 */
export function copyStore(store: string): StoreCopy {
  const directory = makeTempDir(store);
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  try {
    for (const database of readdirSync(store)) {
      const from = join(store, database);
      if (database === 'current') copyFileSync(from, join(directory, database));
      if (!/^db-\d+$/.test(database) || !existsSync(join(from, 'CURRENT'))) continue;
      const to = join(directory, database);
      mkdirSync(to);
      for (const name of readdirSync(from)) {
        if (!isLeftOut(name)) linkOrCopy(join(from, name), join(to, name), isTable(name));
      }
    }
    return { directory, remove };
  } catch (error) {
    remove();
    throw error;
  }
}
