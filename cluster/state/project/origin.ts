import { existsSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nearestExisting } from '../../../base/files/nearest-existing.ts';
import { isSameFile } from '../../../base/files/same-file.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { KeyValues } from '../config/config-values.ts';
import { tableFileOf } from '../config/machine-table.ts';
import { readNames } from '../folders/folder-content.ts';
import { linkedFolders, resolveDataDir } from '../folders/linked-folder.ts';
import { isDenied, noAccessText } from '../folders/cluster-owner.ts';

/**
 * <data-dir>/origin.json: the project and configuration file of a cluster. Clusters created through the library or by
 * an older Kuorum version have no such file.
 */
export interface Origin {
  /** the path of the project's `.kuorum` folder, if that folder only links to data in the user's state folder */
  readonly links?: string | undefined;
  /** identifies the folder `links` after a rename; older releases did not record it */
  readonly linksId?: { readonly device: string; readonly inode: string };
  /** the configuration file of the last `up`, relative to `links`, or to the data folder if `links` is unset */
  readonly file?: string | undefined;
  /** the settings that `file` contained at the last `up` */
  readonly given?: KeyValues;
}

const fileIn = (dataDir: string): string => join(dataDir, 'origin.json');

export function originOf(dataDir: string): Origin {
  const path = fileIn(dataDir);
  try {
    return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Origin) : {};
  } catch (error) {
    if (isDenied(error)) throw new UserError(noAccessText(path));
    throw new UserError(`${path} is damaged (${messageOf(error)}). Delete it; the next \`kuorum up\` writes it again`);
  }
}

export function noteOrigin(dataDir: string, change: Origin): void {
  const before = originOf(dataDir);
  const text = JSON.stringify({ ...before, ...change }, null, 2);
  if (text !== JSON.stringify(before, null, 2)) writeWholeSync(fileIn(dataDir), `${text}\n`);
}

function idOf(folder: string): NonNullable<Origin['linksId']> {
  const { dev, ino } = statSync(folder, { bigint: true });
  return { device: String(dev), inode: String(ino) };
}

/** Returns the fields that make `folder` the `.kuorum` of a cluster's project. */
export const projectOrigin = (folder: string): Origin => ({ links: realpathSync(folder), linksId: idOf(folder) });

/** Returns JSON `text` with each path in the project of `from` replaced by that path in the project of `folder`. */
export function withProjectPaths(text: string, { links: from }: Origin, folder: string): string {
  if (from === undefined) return text;
  const before = dirname(from);
  const after = dirname(realpathSync(folder));
  const moved = (_key: string, value: unknown): unknown =>
    typeof value === 'string' && `${value}/`.startsWith(`${before}/`) ? after + value.slice(before.length) : value;
  return before === after ? text : `${JSON.stringify(JSON.parse(text, moved), null, 2)}\n`;
}

/** True if the cluster's project was deleted, or was moved and `kuorum up` has not run in the new place. */
export function hasLostProject(dataDir: string): boolean {
  const { links } = originOf(dataDir);
  if (links === undefined) return false;
  // check every symlink, because an editor may have replaced the one to cluster.json with a file
  if ([resolveDataDir(links), ...linkedFolders(links)].some((to) => isSameFile(to, dataDir))) return false;
  // the search above ignores errors. Throw them now, because `kuorum prune` deletes a cluster without a project
  for (const name of readNames(links)) lstatSync(join(links, name), { throwIfNoEntry: false });
  return true;
}

/**
 * True if the project's path now leads to another file system than at the last `up`, as when its disk is unmounted.
 * This is no proof, because some file systems get a new device number with each mount.
 */
export function mayBeUnmounted(dataDir: string): boolean {
  const { links, linksId } = originOf(dataDir);
  return links !== undefined && linksId !== undefined && idOf(nearestExisting(links)).device !== linksId.device;
}

/** Like `hasLostProject`, but also true if access to the project is denied, as for a copy of another user's data. */
export function isProjectUnreachable(dataDir: string): boolean {
  try {
    return hasLostProject(dataDir);
  } catch (error) {
    if (isDenied(error)) return true;
    throw error;
  }
}

/** True if `folder` may be the cluster's own `.kuorum` in a new place. Within a file system, a move keeps the inode. */
function mayHaveMovedTo(folder: string, dataDir: string): boolean {
  if (!hasLostProject(dataDir)) return false;
  const { linksId } = originOf(dataDir);
  // a cluster of several machines cannot be copied, so it must follow a project that was moved with `cp` and `rm`
  if (linksId === undefined || existsSync(tableFileOf(dataDir))) return true;
  const { device, inode } = idOf(folder);
  return device !== linksId.device || inode === linksId.inode;
}

/** If `folder` is a copy of another `.kuorum` and so links to the same data, returns the original's last known path. */
export function originalOf(folder: string): string | undefined {
  const dataDir = resolveDataDir(folder);
  if (dataDir === folder) return undefined;
  const { links } = originOf(dataDir);
  return links === undefined || mayHaveMovedTo(folder, dataDir) || isSameFile(links, folder) ? undefined : links;
}
