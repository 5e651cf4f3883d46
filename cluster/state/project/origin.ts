import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isSameFile } from '../../../base/files/same-file.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { KeyValues } from '../config/config-values.ts';
import { linkedFolders, resolveDataDir } from '../folders/linked-folder.ts';
import { isDenied, noAccessText } from '../folders/cluster-owner.ts';

/**
 * <data-dir>/origin.json: the project and configuration file of a cluster. Clusters created through the library or by
 * an older Kuorum version have no such file.
 */
export interface Origin {
  /** the path of the project's `.kuorum` folder, if that folder only links to data in the user's state folder */
  readonly links?: string | undefined;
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

/** True if the cluster's project was deleted, or was moved and `kuorum up` has not run in the new place. */
export function hasLostProject(dataDir: string): boolean {
  const { links } = originOf(dataDir);
  // check every symlink, because an editor may have replaced the one to cluster.json with a file
  return links !== undefined && ![resolveDataDir(links), ...linkedFolders(links)].some((to) => isSameFile(to, dataDir));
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

/** If `folder` is a copy of another `.kuorum` and so links to the same data, returns the path of the original. */
export function originalOf(folder: string): string | undefined {
  const dataDir = resolveDataDir(folder);
  if (dataDir === folder) return undefined;
  const { links } = originOf(dataDir);
  return links === undefined || hasLostProject(dataDir) || isSameFile(links, folder) ? undefined : links;
}
