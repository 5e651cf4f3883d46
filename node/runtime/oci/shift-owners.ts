import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { eachAtMost } from '../../images/each-at-most.ts';
import type { PodIds } from '../bundle/pod-ids.ts';

const setIdBits = 0o6000;
/** the number of entries to process at once in each folder */
const atOnce = 8;

/**
 * Changes the owners of all files below `path` to the matching ids of a pod's user namespace. Files that already belong
 * to such an id stay as they are. The kernel clears the set-uid bits of a file with a new owner, so they are set again.
 */
export async function shiftOwners(path: string, ids: PodIds): Promise<void> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats === undefined) return; // deleted meanwhile
  const shifted = (id: number): number => (id < ids.count ? id + ids.first : id);
  if (shifted(stats.uid) !== stats.uid || shifted(stats.gid) !== stats.gid) {
    await lchown(path, shifted(stats.uid), shifted(stats.gid));
    if ((stats.mode & setIdBits) !== 0 && stats.isFile()) await chmod(path, stats.mode & 0o7777);
  }
  if (!stats.isDirectory()) return;
  await eachAtMost(atOnce, await readdir(path), (name) => shiftOwners(join(path, name), ids));
}
