import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { eachAtMost } from '../../images/each-at-most.ts';
import type { PodIds } from '../bundle/pod-ids.ts';

const setIdBits = 0o6000;
/** the number of entries to process at once in each folder */
const atOnce = 8;

/**
 * Shifts the uid and gid of all files below `path` into the host id range of a pod's user namespace. Ids that are
 * already shifted stay as they are. chown clears the setuid and setgid bits, so this function restores them.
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
