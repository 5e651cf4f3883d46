import { statSync } from 'node:fs';

const saysMissing = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '');

/**
 * True only if the system confirms that `path` does not exist. `!existsSync(path)` is also true if a folder is
 * inaccessible or a disk fails, so it cannot prove that data is lost.
 */
export function isMissing(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    return saysMissing(error);
  }
}

/** For the `catch` of a file operation. Rethrows other errors, such as EMFILE, because the file may then exist. */
export function undefinedIfMissing(error: unknown): undefined {
  if (!saysMissing(error)) throw error;
}
