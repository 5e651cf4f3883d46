/**
 * Moves and deletes folders that may be mount points, such as the data of a member with its own disk. A mount point
 * cannot be renamed or removed, so these functions move or delete its content instead.
 */
import {
  chmodSync,
  constants,
  cpSync,
  existsSync,
  lstatSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { syncToDisk } from './write-whole.ts';

/** The functions here skip this folder, because it belongs to the file system and only root may read it. */
const lostAndFound = 'lost+found';

/** A restore into an existing folder works in this subfolder, and removes it last. */
export const restoringName = 'kuorum.restoring';

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

/**
 * Lists a folder in descending order of name. The order matters for a store member's folder: version.json is moved
 * before `store`, and the Raft log (`raft`) is deleted last.
 */
const contentOf = (dir: string): string[] =>
  readdirSync(dir)
    .filter((name) => name !== lostAndFound)
    .sort()
    .reverse();

/** False if the folder is missing, or contains nothing but `ignored` and the lost+found of a new file system. */
export function hasContent(dir: string, ignored?: string): boolean {
  try {
    return contentOf(dir).some((name) => name !== ignored);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/**
 * Renames a folder durably. Returns false, and changes nothing, if `from` or `to` is a mount point (EBUSY), or if
 * `from` is part of a container's image (EXDEV).
 */
function maybeRename(from: string, to: string): boolean {
  try {
    renameSync(from, to);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EBUSY' || code === 'EXDEV') return false;
    throw error;
  }
  syncToDisk(dirname(to));
  return true;
}

/**
 * Copies a folder and syncs the copy to disk. Only the owner can read the copy. Follows symlinks, because with
 * `--wal-dir` the WAL folder is a symlink. Removes the partial copy after an error.
 */
export function copyFolder(from: string, to: string): void {
  const how = { recursive: true, dereference: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE };
  try {
    // always pass a filter: without one, Node.js does not dereference nested symlinks (nodejs/node 59168)
    cpSync(from, to, { ...how, filter: (path) => path !== join(from, lostAndFound) });
    chmodSync(to, 0o700);
    for (const name of readdirSync(to, { recursive: true, encoding: 'utf8' })) syncToDisk(join(to, name));
  } catch (error) {
    remove(to);
    throw error;
  }
  [to, dirname(to)].forEach(syncToDisk);
}

/** Deletes a file, link or folder. A mount point is only emptied. */
export function removeOrEmpty(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return remove(path);
  for (const name of contentOf(path)) remove(join(path, name));
  try {
    rmdirSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EBUSY') remove(path);
  }
}

/**
 * Deletes a folder. It is renamed first, so a crash cannot leave it half deleted under its own name. A mount point is
 * only emptied.
 */
export function deleteFolder(dir: string): void {
  const deleted = `${dir}.deleted`;
  remove(deleted);
  if (!existsSync(dir)) return;
  if (maybeRename(dir, deleted)) return remove(deleted);
  removeOrEmpty(dir);
  syncToDisk(existsSync(dir) ? dir : dirname(dir));
}

/** Moves a folder's content into its parent, and deletes the folder. */
export function moveContentUp(dir: string): void {
  const parent = dirname(dir);
  for (const name of contentOf(dir)) renameSync(join(dir, name), join(parent, name));
  remove(dir);
  syncToDisk(parent);
}

/** Moves a folder to a sibling path that is missing or empty. After a crash, `from` or `to` has all the data. */
export function moveFolder(from: string, to: string): void {
  const isLink = lstatSync(to, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink && maybeRename(from, to)) return;
  if (existsSync(to)) {
    const incoming = join(to, 'incoming');
    copyFolder(from, incoming);
    moveContentUp(incoming);
  } else copyFolder(from, to);
  deleteFolder(from);
}
