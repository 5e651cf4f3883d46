import { existsSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

export const hasCluster = (folder: string): boolean => existsSync(join(folder, 'cluster.json'));

/** If `cluster.json` in `folder` is a symlink, returns the folder that contains its target. Otherwise undefined. */
export function linkTarget(folder: string): string | undefined {
  try {
    return dirname(resolve(folder, readlinkSync(join(folder, 'cluster.json'))));
  } catch {
    return undefined;
  }
}

/** Returns the data folder. This is `folder` itself, unless it is a project's `.kuorum` that links to another one. */
export function resolveDataDir(folder: string): string {
  const target = linkTarget(folder);
  return target !== undefined && statSync(target, { throwIfNoEntry: false }) !== undefined ? target : folder;
}
