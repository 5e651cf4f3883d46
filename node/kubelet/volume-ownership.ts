import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Pod } from '../../api/types/core-v1.ts';

const setGroupId = 0o2000;
const execute = 0o110;
export const mayRead = 0o440;
export const mayWrite = 0o660;

/** Ignores the error if the kubelet is not root, and so cannot change owners. Simulated containers do not need that. */
const asFarAsAllowed = (error: NodeJS.ErrnoException): void => {
  if (error.code !== 'EPERM') throw error;
};

/** Changes a file's owner as far as allowed. -1 keeps the user or the group. */
export const giveTo = (path: string, user: number, group: number): Promise<void> =>
  lchown(path, user, group).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EINVAL') return asFarAsAllowed(error);
    const [id, file] = user === -1 ? [`group ${group}`, '/etc/subgid'] : [`user ${user}`, '/etc/subuid'];
    throw new Error(`this node has too few ids for ${id}: choose a lower one, or give your user more in ${file}`);
  });

/** Gives a file, or a folder with its content, to a group, with rights to read or write. New files in the folder also belong to the group. */
export async function giveToGroup(path: string, group: number, rights: number): Promise<void> {
  const found = await lstat(path);
  if (found.isDirectory()) {
    for (const name of await readdir(path)) await giveToGroup(join(path, name), group, rights);
  }
  await giveTo(path, -1, group);
  if (found.isSymbolicLink()) return; // a link has its target's mode
  const more = found.isDirectory() ? setGroupId | execute : 0;
  await chmod(path, (found.mode & 0o7777) | rights | more).catch(asFarAsAllowed);
}

/**
 * Gives a persistent volume to the pod's group, if it has one. With `fsGroupChangePolicy: OnRootMismatch`, this skips the files of
 * a volume whose root folder already has the right group.
 */
export async function giveToPod(
  path: string,
  { spec }: Pod,
  policy = spec?.securityContext?.fsGroupChangePolicy,
): Promise<void> {
  const group = spec?.securityContext?.fsGroup;
  if (group === undefined) return;
  const { gid, mode } = await lstat(path);
  const wanted = mayWrite | setGroupId | execute;
  if (policy === 'OnRootMismatch' && gid === group && (mode & wanted) === wanted) return;
  await giveToGroup(path, group, mayWrite);
}

/** Returns the common user of all containers, who owns the tokens. Undefined if they differ or do not name one. */
export function onlyUserOf({ spec }: Pod): number | undefined {
  const containers = [spec?.initContainers, spec?.containers, spec?.ephemeralContainers].flatMap((list) => list ?? []);
  const users = new Set(
    containers.map(({ securityContext }) => securityContext?.runAsUser ?? spec?.securityContext?.runAsUser),
  );
  const [user] = users;
  return users.size === 1 ? user : undefined;
}
