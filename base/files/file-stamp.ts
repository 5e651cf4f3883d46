import { statSync } from 'node:fs';

/** Returns a string that changes whenever one of the files is written or replaced. */
export function stampOf(paths: readonly string[]): string {
  return paths
    .map((path) => {
      try {
        const found = statSync(path, { throwIfNoEntry: false });
        return found === undefined ? 'none' : `${found.ino}/${found.size}/${found.mtimeMs}`;
      } catch {
        return 'unreadable'; // the caller then reads the file, and reports the error
      }
    })
    .join(' ');
}
