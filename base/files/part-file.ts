/**
 * A large file, such as a backup, is written as `<file>.<pid>-<random>.part` and renamed when it is complete. Each
 * writer has its own part, so concurrent writers of one file cannot mix their contents.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

const partPattern = /^(.+)\.([1-9]\d*)-[0-9a-f]+\.part$/;

/** Returns the name that a part gets when it is complete. Returns other names unchanged. */
export const finalNameOf = (name: string): string => partPattern.exec(name)?.[1] ?? name;

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/** Deletes the parts of killed writers, for the files that `isOurs` accepts. */
export function removeDeadParts(folder: string, isOurs: (finalName: string) => boolean): void {
  try {
    for (const name of readdirSync(folder)) {
      const [, finalName, pid] = partPattern.exec(name) ?? [];
      if (finalName !== undefined && isOurs(finalName) && !isAlive(Number(pid))) rmSync(join(folder, name));
    }
  } catch {
    // a leftover only takes space, and the write that follows reports an unusable folder
  }
}

/** Returns the path of a new part of `file`, and deletes the parts that killed writers have left of it. */
export function newPartOf(file: string): string {
  removeDeadParts(dirname(file), (name) => name === basename(file));
  return `${file}.${process.pid}-${randomBytes(4).toString('hex')}.part`;
}

/** Lets `write` create a part, and renames it to `file`. After a failure no part stays, and the error names `file`. */
export async function writeByPart(file: string, write: (part: string) => Promise<void>): Promise<void> {
  const part = newPartOf(file);
  try {
    await write(part);
    await rename(part, file);
  } catch (error) {
    await rm(part, { force: true }).catch(() => {});
    const failure = error as NodeJS.ErrnoException;
    if (failure.path === part) failure.path = file;
    throw failure;
  }
}
