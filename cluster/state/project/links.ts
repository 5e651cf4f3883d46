/**
 * A project's `.kuorum` holds only symlinks, so that git, image builds and file watchers pick up no keys or container
 * files:
 *
 *     .gitignore
 *     cluster.json → ~/.local/state/kuorum/clusters/shop-1a2b3c/cluster.json
 *     kubeconfig, pki, logs, replica-1 … → likewise
 */
import { existsSync, lstatSync, readFileSync, readlinkSync, rmSync, rmdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { namesIn } from '../folders/folder-content.ts';
import { isOfCluster } from '../folders/cluster-names.ts';
import { isProjectUnreachable, originOf } from './origin.ts';

const ignoreAll = '# The files of a Kuorum cluster\n*\n';

/** Writes a .gitignore that ignores everything. Does nothing if the folder has user files, unless `isOwn` is true. */
export function ignoreInGit(folder: string, isOwn: boolean): void {
  const file = join(folder, '.gitignore');
  if (existsSync(file)) return;
  if (isOwn || namesIn(folder).every((name) => isOfCluster(name) || name.startsWith('lock')))
    writeWholeSync(file, ignoreAll, { mode: 0o644 });
}

export const isLink = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;

const linksIn = (folder: string): string[] =>
  namesIn(folder).filter((name) => isOfCluster(name) && isLink(join(folder, name)));

/**
 * Creates a symlink in `folder` for each cluster file in `dataDir`, and removes stale links.
 * The link to `cluster.json` may be created before that file exists.
 */
export function linkTo(dataDir: string, folder: string): void {
  makeFolderSync(folder, 0o755);
  ignoreInGit(folder, true);
  const files = namesIn(dataDir).filter((name) => isOfCluster(name) && !/\.tmp$|^origin\.json$/.test(name));
  const wanted = new Set(['cluster.json', ...files]);
  for (const name of linksIn(folder)) {
    const link = join(folder, name);
    if (!wanted.has(name) || readlinkSync(link) !== join(dataDir, name)) rmSync(link, { force: true });
  }
  const has = namesIn(folder);
  for (const name of wanted) if (!has.includes(name)) symlinkSync(join(dataDir, name), join(folder, name));
}

/** Updates the symlinks in the project's `.kuorum`, because a command may have added files to `dataDir`. */
export function renewLinks(dataDir: string): void {
  const { links } = originOf(dataDir);
  if (links !== undefined && !isProjectUnreachable(dataDir)) linkTo(dataDir, links);
}

export function removeLinks(folder: string): void {
  for (const name of linksIn(folder)) rmSync(join(folder, name), { force: true });
}

/**
 * Removes the folder with its .gitignore. If it contains the user's files, keeps the folder and returns their names.
 */
export function removeFolder(folder: string): string[] {
  const ignore = join(folder, '.gitignore');
  if (existsSync(ignore) && readFileSync(ignore, 'utf8') === ignoreAll) rmSync(ignore);
  try {
    rmdirSync(folder);
    return [];
  } catch {
    return namesIn(folder);
  }
}
