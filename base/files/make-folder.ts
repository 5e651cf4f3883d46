/**
 * `mkdir -p`. We avoid Node's recursive mkdir, which loops forever if the system returns ENOENT for a folder whose
 * parent exists, as happens under /proc. Our version is safe if other processes create the same folders concurrently.
 */
import { mkdirSync, statSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Existing folders do not change; `mode` is for new ones. */
export function makeFolderSync(folder: string, mode = 0o777, hasParent = false): void {
  const path = resolve(folder);
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (codeOf(error) === 'EEXIST' && statSync(path).isDirectory()) return;
    if (codeOf(error) !== 'ENOENT' || hasParent) throw error;
    makeFolderSync(dirname(path), mode);
    makeFolderSync(path, mode, true);
  }
}

export async function makeFolder(folder: string, mode = 0o777, hasParent = false): Promise<void> {
  const path = resolve(folder);
  try {
    await mkdir(path, { mode });
  } catch (error) {
    if (codeOf(error) === 'EEXIST' && (await stat(path)).isDirectory()) return;
    if (codeOf(error) !== 'ENOENT' || hasParent) throw error;
    await makeFolder(dirname(path), mode);
    await makeFolder(path, mode, true);
  }
}
