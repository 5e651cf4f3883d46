/**
 * Writes keys, certificates and state files. Readers see the old content or the new one, never a part, even after a
 * crash or a power failure: the content goes to a temporary file, which is synced and then renamed.
 */
import { randomInt } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { makeFolderSync } from './make-folder.ts';
import { syncDirectory } from './sync-directory.ts';

export interface WholeOptions {
  /** by default, only the owner can read the file */
  readonly mode?: number;
  /**
   * If false, fsync is skipped, so a power failure can leave the file empty.
   * Use it only for files of temporary clusters, and for files that describe running processes.
   */
  readonly isDurable?: boolean;
}

/** The name has a random number instead of the pid, because processes in different PID namespaces can share a pid. */
const temporaryOf = (path: string): string => `${path}.${randomInt(2 ** 47)}.tmp`;

/** Adds the path to an error, because Node's write errors do not include it. */
const withPath = (error: unknown, path: string): Error => Object.assign(error as Error, { path });

/** Replaces the file at `path`, whose folder must exist. */
export async function writeWhole(
  path: string,
  content: string | Uint8Array,
  { mode = 0o600, isDurable = true }: WholeOptions = {},
): Promise<void> {
  const temporary = temporaryOf(path);
  try {
    const file = await open(temporary, 'wx', mode);
    try {
      await file.writeFile(content);
      if (isDurable) await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    throw withPath(error, path);
  }
  if (isDurable) await syncDirectory(dirname(path));
}

/** Like `writeWhole`, but blocks. It also creates missing folders, with mode 0700. */
export function writeWholeSync(
  path: string,
  content: string | Uint8Array,
  { mode = 0o600, isDurable = true }: WholeOptions = {},
): void {
  const changedFolders = [dirname(path)];
  for (let folder = dirname(path); !existsSync(folder) && folder !== dirname(folder); folder = dirname(folder)) {
    changedFolders.push(dirname(folder));
  }
  makeFolderSync(dirname(path), 0o700);
  const temporary = temporaryOf(path);
  try {
    writeFileSync(temporary, content, { mode, flag: 'wx' });
    if (isDurable) syncToDisk(temporary);
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw withPath(error, path);
  }
  if (isDurable) changedFolders.forEach(syncToDisk);
}

/** Calls fsync on a file or a folder, which makes its content or its entries durable. */
export function syncToDisk(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
