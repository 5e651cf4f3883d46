import { existsSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { namesIn } from './folder-content.ts';

export const hasCluster = (folder: string): boolean =>
  existsSync(join(folder, 'cluster.json')) || existsSync(join(resolveDataDir(folder), 'cluster.json'));

function targetOf(folder: string, name: string): string | undefined {
  try {
    return dirname(resolve(folder, readlinkSync(join(folder, name))));
  } catch {
    return undefined;
  }
}

/** Returns the folders into which the symlinks in `folder` point. */
export const linkedFolders = (folder: string): string[] =>
  namesIn(folder).flatMap((name) => targetOf(folder, name) ?? []);

/**
 * If `cluster.json` in `folder` is a symlink, returns the folder that contains its target. If a project's `.kuorum` has
 * no `cluster.json`, returns the first data folder into which one of its other symlinks points.
 */
export function linkTarget(folder: string): string | undefined {
  const target = targetOf(folder, 'cluster.json');
  if (target !== undefined || basename(folder) !== '.kuorum' || existsSync(join(folder, 'cluster.json'))) return target;
  return linkedFolders(folder).find((each) => existsSync(join(each, 'origin.json')));
}

/** Returns the data folder. This is `folder` itself, unless it is a project's `.kuorum` that links to another one. */
export function resolveDataDir(folder: string): string {
  const target = linkTarget(folder);
  return target !== undefined && statSync(target, { throwIfNoEntry: false }) !== undefined ? target : folder;
}

/** True for the kubeconfig in a cluster's data folder. */
export const isClusterKubeconfig = (path: string): boolean =>
  basename(path) === 'kubeconfig' && hasCluster(dirname(path));
