import { closeSync, fstatSync, ftruncateSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolderSync } from './make-folder.ts';

const standardError = 2;

/** Opens a log for appending. Creates its folder, but not that folder's parent, so a deleted cluster stays deleted. */
export function openLogFile(path: string): number {
  makeFolderSync(dirname(path), 0o700, true);
  return openSync(path, 'a', 0o600);
}

/**
 * Returns the descriptor for the next write to a log: `fd`, or a new file at `path` if the file of `fd` was deleted.
 * If it cannot open the new file, it throws and leaves `fd` open.
 */
export function reopenDeleted(fd: number, path: string): number {
  const stats = fstatSync(fd);
  if (stats.nlink > 0 || !stats.isFile()) return fd;
  const next = openLogFile(path);
  // stderr stays open, because another file would get its number. Truncating it frees the disk space
  if (fd <= standardError) ftruncateSync(fd);
  else closeSync(fd);
  return next;
}
