import { supplementalGroupsPolicy, type LinuxContainerSecurityContext } from '../../cri/types.ts';
import type { OciUser } from './spec.ts';

/** The image's /etc/passwd and /etc/group. */
export interface UserFiles {
  readonly passwd: string;
  readonly group: string;
}

const lines = (text: string): string[][] =>
  text
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => line.split(':'));

const numberMax = 2 ** 31 - 1;

function numbered(text: string): number | undefined {
  if (!/^\d+$/.test(text)) return undefined;
  const number = Number(text);
  if (number > numberMax) throw new Error(`the user or group ${text} is out of range`);
  return number;
}

function groupNumber(name: string, groups: readonly string[][]): number {
  const id = numbered(name) ?? groups.find(([each]) => each === name)?.[2];
  if (id === undefined) throw new Error(`the image has no group "${name}"`);
  return Number(id);
}

type Wanted = Pick<
  LinuxContainerSecurityContext,
  'runAsUser' | 'runAsUsername' | 'runAsGroup' | 'supplementalGroups' | 'supplementalGroupsPolicy'
>;

/** Returns the user of a container's process: from the pod spec, else from the image (`1000:staff`), else root. */
export function processUser(wanted: Wanted, imageUser: string, files: UserFiles): OciUser {
  const users = lines(files.passwd);
  const groups = lines(files.group);
  const ownChoice = wanted.runAsUser?.value.toString() ?? (wanted.runAsUsername || undefined);
  const [name = '', groupName = ''] = ownChoice === undefined ? imageUser.split(':') : [ownChoice];
  const asked = name === '' ? '0' : name;
  // never treat a numeric user as a user name. Otherwise an image could name its root user "1000", and so bypass
  // `runAsNonRoot`
  const id = numbered(asked);
  const entry = users.find((user) => (id === undefined ? user[0] === asked : user[2] === String(id)));
  const uid = id ?? (entry && Number(entry[2]));
  if (uid === undefined) throw new Error(`the image has no user "${asked}"`);
  const primary = Number(entry?.[3] ?? 0);
  const gid = wanted.runAsGroup?.value ?? (groupName === '' ? primary : groupNumber(groupName, groups));
  const isMember = (group: readonly string[]): boolean =>
    entry?.[0] !== undefined && (group[3] ?? '').split(',').includes(entry[0]);
  const fromImage =
    wanted.supplementalGroupsPolicy === supplementalGroupsPolicy['Strict']
      ? []
      : groups.filter(isMember).map((group) => Number(group[2]));
  return { uid, gid, additionalGids: [...new Set([gid, ...fromImage, ...(wanted.supplementalGroups ?? [])])] };
}
