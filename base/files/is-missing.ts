import { statSync } from 'node:fs';

/**
 * True only if the system confirms that `path` does not exist. `!existsSync(path)` is also true if a folder is
 * inaccessible or a disk fails, so it cannot prove that data is lost.
 */
export function isMissing(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ENOTDIR';
  }
}
