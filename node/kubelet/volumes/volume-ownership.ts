import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { idCount, ownIds } from '../../../base/system/id-ranges.ts';

export const setGroupId = 0o2000;
const execute = 0o110;
export const mayRead = 0o440;
export const mayWrite = 0o660;

/**
 * Ignores harmless errors of chown and chmod. A kubelet that is not root cannot change owners, which does
 * not matter to its simulated containers. A file may also be read-only, or another pod may have just deleted it.
 */
const ignoreHarmlessError = (error: NodeJS.ErrnoException): undefined => {
  if (error.code !== 'EPERM' && error.code !== 'ENOENT' && error.code !== 'EROFS') throw error;
};

/**
 * Changes a file's owner. Pass -1 as `user` or `group` to leave that one unchanged.
 * If this user namespace maps only root, the file stays unchanged, because all containers then run as root.
 */
export async function changeOwner(path: string, user: number, group: number): Promise<void> {
  await lchown(path, user, group).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EINVAL') return ignoreHarmlessError(error);
    if (idCount((await ownIds())[user === -1 ? 'gids' : 'uids']) === 1) return undefined;
    const [id, file] = user === -1 ? [`group ${group}`, '/etc/subgid'] : [`user ${user}`, '/etc/subuid'];
    throw new Error(`this node cannot map ${id}: choose a lower id, or give your user more ids in ${file}`);
  });
}

/**
 * Recursively sets the group of a file or folder, and grants that group read or write permission. New files in the
 * folder also belong to the group.
 */
export async function setGroupRecursively(path: string, group: number, rights: number): Promise<void> {
  const found = await lstat(path).catch(ignoreHarmlessError);
  if (found === undefined) return;
  if (found.isDirectory()) {
    for (const name of (await readdir(path).catch(ignoreHarmlessError)) ?? [])
      await setGroupRecursively(join(path, name), group, rights);
  }
  await changeOwner(path, -1, group);
  if (found.isSymbolicLink()) return; // a symlink has no mode of its own
  const more = found.isDirectory() ? setGroupId | execute : 0;
  await chmod(path, (found.mode & 0o7777) | rights | more).catch(ignoreHarmlessError);
}

/**
 * Sets the group of a persistent volume's files to the pod's fsGroup, if it has one. With `fsGroupChangePolicy:
 * OnRootMismatch`, this skips the files of a volume whose root folder already has the right group.
 */
export async function applyFsGroup(
  path: string,
  { spec }: Pod,
  policy = spec?.securityContext?.fsGroupChangePolicy,
): Promise<void> {
  const group = spec?.securityContext?.fsGroup;
  if (group === undefined) return;
  const { gid, mode } = await lstat(path);
  const wanted = mayWrite | setGroupId | execute;
  if (policy === 'OnRootMismatch' && gid === group && (mode & wanted) === wanted) return;
  await setGroupRecursively(path, group, mayWrite);
}

/** Returns the runAsUser that all containers share, else undefined. That user owns the pod's token files. */
export function onlyUserOf({ spec }: Pod): number | undefined {
  const users = new Set(
    allContainers({ spec }).map(
      ({ securityContext }) => securityContext?.runAsUser ?? spec?.securityContext?.runAsUser,
    ),
  );
  const [user] = users;
  return users.size === 1 ? user : undefined;
}
