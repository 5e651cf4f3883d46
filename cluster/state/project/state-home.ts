import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, readlinkSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import { nearestExisting } from '../../../base/files/nearest-existing.ts';
import { isSameFile } from '../../../base/files/same-file.ts';
import { messageOf } from '../../../base/message-of.ts';
import { homePath } from '../config/home-path.ts';
import { namesIn } from '../folders/folder-content.ts';
import { hasCluster } from '../folders/linked-folder.ts';
import { tableFileOf } from '../config/machine-table.ts';
import type { Layout } from '../layout/layout.ts';
import { findState } from '../layout/state.ts';
import { isLink } from './links.ts';
import { originOf, type Origin } from './origin.ts';
import { isRootOnUsersCluster } from '../folders/cluster-owner.ts';

/**
 * Returns the folder for the user's clusters. It holds each project's data folder, and a symlink to each cluster whose
 * data is elsewhere.
 */
export function clustersFolder(): string {
  const state = process.env['XDG_STATE_HOME'] ?? '';
  return join(isAbsolute(state) ? state : homePath('~/.local/state'), 'kuorum', 'clusters');
}

/**
 * True if this user can write to `clustersFolder()`, or create it. A folder in another user's home does not count, as
 * after `sudo -E`.
 */
export function hasStateHome(): boolean {
  const folder = nearestExisting(clustersFolder());
  try {
    accessSync(folder, constants.W_OK);
    return (
      folder !== dirname(folder) && (statSync(folder).uid === process.getuid?.() || !folder.startsWith(homePath('~')))
    );
  } catch {
    return false;
  }
}

/**
 * Returns a name such as `shop-1a2b3c` for /home/me/shop/.kuorum.
 * It is short, because socket paths have a length limit.
 */
function nameFor(folder: string): string {
  const word = basename(basename(folder) === '.kuorum' ? dirname(folder) : folder).replace(/[^\w-]/g, '');
  return `${word.slice(0, 16) || 'cluster'}-${createHash('sha256').update(folder).digest('hex').slice(0, 6)}`;
}

/** Returns an unused data folder for a new cluster of the project in `folder`. Concurrent calls get the same path. */
export function freeDataDir(folder: string, isTaken: (dataDir: string) => boolean = hasCluster): string {
  const first = join(clustersFolder(), nameFor(folder));
  let dataDir = first;
  for (let n = 2; isTaken(dataDir) || isLink(dataDir); n++) dataDir = `${first}-${n}`;
  return dataDir;
}

const entries = (): string[] => namesIn(clustersFolder()).map((name) => join(clustersFolder(), name));

/** Returns the data folders of the user's clusters. */
export const knownClusters = (): string[] =>
  entries()
    .filter(hasCluster)
    .map((entry) => (isLink(entry) ? readlinkSync(entry) : entry));

const clustersWhere = (fits: (origin: Origin, dataDir: string) => boolean): string[] =>
  knownClusters().filter((dataDir) => {
    try {
      return fits(originOf(dataDir), dataDir);
    } catch {
      return false; // `kuorum list` reports a damaged origin.json
    }
  });

/** Returns the data folders of the clusters that were last started in this project. */
export const clustersOfProject = (project: string): string[] =>
  clustersWhere(({ links }) => links !== undefined && isSameFile(dirname(links), project));

/**
 * Returns the data folders of the clusters that were last started with this configuration file. Skips clusters that a
 * project's `.kuorum` links to.
 */
export const clustersOfFile = (path: string): string[] =>
  clustersWhere(({ links, file }, dataDir) => !links && !!file && isSameFile(resolve(dataDir, file), homePath(path)));

export function forgetGoneClusters(): void {
  for (const entry of entries()) if (isLink(entry) && !hasCluster(entry)) rmSync(entry, { force: true });
}

/** Adds a symlink in `clustersFolder()` to a cluster whose data is outside that folder. */
export function rememberCluster(dataDir: string): void {
  if (!hasStateHome() || knownClusters().some((known) => isSameFile(known, dataDir))) return;
  try {
    forgetGoneClusters();
    makeFolderSync(clustersFolder(), 0o700);
    symlinkSync(dataDir, freeDataDir(dataDir));
  } catch {
    // the cluster works without the symlink, and the next `up` tries again
  }
}

/** Returns the user's clusters that have several machines. Skips unreadable ones with a warning. */
export const linkedClusters = (warn: (text: string) => void): Layout[] =>
  knownClusters()
    .filter((dataDir) => existsSync(tableFileOf(dataDir)) && !isRootOnUsersCluster(dataDir))
    .flatMap((dataDir) => {
      try {
        return findState(dataDir) ?? [];
      } catch (error) {
        warn(`skipping the cluster in ${dataDir}: ${messageOf(error)}`);
        return [];
      }
    });
