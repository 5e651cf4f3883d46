import type { Stats } from 'node:fs';
import { chmod, chown, lstat, mkdir } from 'node:fs/promises';
import { join, relative, resolve } from 'node:path';
import type { Mount } from '../../cri/types.ts';
import { undeclaredIn } from '../../images/undeclared-folders.ts';
import { isAtOrBelow, ofKernel } from '../../namespaces/machine-mounts.ts';
import { pathInRoot } from '../bundle/path-in-root.ts';

/** Returns undefined if the path is missing, or passes through a symlink. */
async function entryAt(root: string, path: string): Promise<Stats | undefined> {
  const found = await lstat(join(root, path)).catch(() => undefined);
  return found?.isDirectory() && (await pathInRoot(root, path)) !== join(root, path) ? undefined : found;
}

/**
 * A layer's tar archive may have files in a folder, but no entry for the folder itself. Gives each such folder in
 * `root` the mode and owner from the topmost layer that has an entry for it. Pass `layers` lowest first.
 */
export async function inheritFolders(root: string, layers: readonly string[]): Promise<void> {
  const lists = await Promise.all(layers.map(undeclaredIn));
  for (const path of new Set(lists.slice(1).flatMap((list) => [...list]))) {
    let declared: Stats | undefined;
    for (let i = layers.length - 1; i >= 0 && declared === undefined; i--) {
      if (!lists[i]?.has(path)) declared = await entryAt(layers[i] ?? '', path);
    }
    const seen = declared?.isDirectory() ? await entryAt(root, path) : undefined;
    if (declared === undefined || !seen?.isDirectory()) continue;
    if (seen.uid !== declared.uid || seen.gid !== declared.gid)
      await chown(join(root, path), declared.uid, declared.gid);
    if (seen.mode !== declared.mode) await chmod(join(root, path), declared.mode & 0o7777);
  }
}

/**
 * Creates the folders that an image declares as VOLUME, and returns mounts that keep them writable under a read-only
 * root. Each folder is mounted onto itself. Folders inside a volume of the pod are skipped, because the mount would
 * hide the volume's data.
 */
export async function declaredVolumes(
  root: string,
  paths: readonly string[],
  ofPod: readonly Mount[],
): Promise<Mount[]> {
  if (paths.length === 0) return [];
  const inRoot = (path: string): Promise<string> => pathInRoot(root, path);
  const taken = await Promise.all([...ofKernel, ...ofPod.map(({ containerPath }) => containerPath)].map(inRoot));
  const mounts: Mount[] = [];
  for (const hostPath of new Set(await Promise.all(paths.map(inRoot)))) {
    if (hostPath === root || taken.some((other) => isAtOrBelow(hostPath, other))) continue;
    if ((await lstat(hostPath).catch(() => undefined)) === undefined) await mkdir(hostPath, { recursive: true });
    mounts.push({ hostPath, containerPath: resolve('/', relative(root, hostPath)) });
  }
  return mounts;
}
