/**
 * A large file, such as a backup, is written as `<file>.<pid>-<random>.part` and renamed when it is complete. Each
 * writer has its own part file, so concurrent writers of one file cannot mix their contents.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { processExists } from '../system/process-exists.ts';

const partPattern = /^(.+)\.([1-9]\d*)-[0-9a-f]+\.part$/;

/** Returns the name to which a complete part file is renamed. Returns the names of other files unchanged. */
export const finalNameOf = (name: string): string => partPattern.exec(name)?.[1] ?? name;

/** Deletes each part file whose writer is no longer running, if `isOurs` accepts its final name. */
export function removeDeadParts(folder: string, isOurs: (finalName: string) => boolean): void {
  try {
    for (const name of readdirSync(folder)) {
      const [, finalName, pid] = partPattern.exec(name) ?? [];
      if (finalName !== undefined && isOurs(finalName) && !processExists(Number(pid))) rmSync(join(folder, name));
    }
  } catch {
    // ignore errors: a leftover file only wastes space, and if the folder is unusable, the next write reports that
  }
}

/** Returns a new part file path for `file`. Also deletes its old part files whose writers are no longer running. */
export function newPartOf(file: string): string {
  removeDeadParts(dirname(file), (name) => name === basename(file));
  return `${file}.${process.pid}-${randomBytes(4).toString('hex')}.part`;
}

/** Calls `write` with a part file, then renames it to `file`. On failure, deletes the part; the error names `file`. */
export async function writeByPart(file: string, write: (part: string) => Promise<void>): Promise<void> {
  const part = newPartOf(file);
  try {
    await write(part);
    await rename(part, file);
  } catch (error) {
    await rm(part, { force: true }).catch(() => {});
    const failure = error as NodeJS.ErrnoException;
    if (failure.path === part || (failure.code === 'ENOSPC' && failure.path === undefined)) failure.path = file;
    throw failure;
  }
}
