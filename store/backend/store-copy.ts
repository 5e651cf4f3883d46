import { copyFileSync, linkSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isMissing } from '../../base/files/is-missing.ts';
import { messageOf } from '../../base/message-of.ts';
import { type Backend, BackendError } from './backend.ts';
import { LevelBackend } from './level-backend.ts';

const isTable = (name: string): boolean => /\.(ldb|sst)$/.test(name);
/** the lock file and LevelDB's info logs */
const isLeftOut = (name: string): boolean => name === 'LOCK' || name.startsWith('LOG');
/** LevelDB's errors have no errno, and Node.js reports Linux's EDQUOT only by its number. */
const lacksRoom = (error: unknown): boolean =>
  /no space left|quota exceeded|EDQUOT|system error -122/i.test(messageOf(error));

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

const prefix = '.verify-';

/** Returns a new folder on the store's file system, where we can link tables. Undefined if it cannot be created. */
function maybeFolderBeside(store: string): string | undefined {
  const beside = dirname(store);
  try {
    // delete leftovers of a killed run. No other run is active, because the directory is locked
    for (const name of readdirSync(beside).filter((found) => found.startsWith(prefix))) remove(join(beside, name));
    return mkdtempSync(join(beside, prefix));
  } catch {
    return undefined;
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

/** Table files never change, so they are hard-linked instead of copied. */
function copyStore(store: string, copy: string): void {
  for (const database of readdirSync(store)) {
    const from = join(store, database);
    if (database === 'current') copyFileSync(from, join(copy, database));
    if (!/^db-\d+$/.test(database) || isMissing(join(from, 'CURRENT'))) continue;
    const to = join(copy, database);
    mkdirSync(to);
    for (const name of readdirSync(from)) {
      if (!isLeftOut(name)) linkOrCopy(join(from, name), join(to, name), isTable(name));
    }
  }
}

async function readIn<T>(copy: string, store: string, read: (backend: Backend) => Promise<T>): Promise<T> {
  try {
    copyStore(store, copy);
    const backend = await LevelBackend.open(copy);
    try {
      return await read(backend);
    } finally {
      await backend.close();
    }
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(copy, () => store);
    throw error;
  } finally {
    remove(copy);
  }
}

/**
 * Calls `read` with a temporary copy of a stopped member's store, because opening a LevelDB database modifies its
 * files. The copy is next to the store, or in the system's temporary folder if the store's disk is full or read-only.
 */
export async function readStoreCopy<T>(store: string, read: (backend: Backend) => Promise<T>): Promise<T> {
  const beside = maybeFolderBeside(store);
  try {
    if (beside !== undefined) return await readIn(beside, store, read);
  } catch (error) {
    if (!lacksRoom(error)) throw error;
  }
  try {
    return await readIn(mkdtempSync(join(tmpdir(), 'kuorum-verify-')), store, read);
  } catch (error) {
    if (!lacksRoom(error)) throw error;
    throw new BackendError(
      'unusable',
      `reading ${store} needs a temporary copy of it, but neither ${dirname(store)} nor ${tmpdir()} has room for one. ` +
        'Free space there, or set TMPDIR to a folder on another disk',
    );
  }
}
