import { hasId, idCount, type IdRange } from '../../../base/system/id-ranges.ts';
import type { OciUser } from './spec.ts';

export interface AvailableUser {
  readonly user: OciUser;
  /** true if root is used instead, because the requested user or group is not mapped in this user namespace */
  readonly isReplaced: boolean;
}

/**
 * Maps a process' user to one that exists in this user namespace. If the namespace maps only root, the process runs as
 * root, which then also owns all image files. If it maps several users, an unmapped id is an error.
 */
export function availableUser(user: OciUser, uids: readonly IdRange[], gids: readonly IdRange[]): AvailableUser {
  const additionalGids = (user.additionalGids ?? []).filter((gid) => hasId(gids, gid));
  const hasUser = hasId(uids, user.uid);
  const hasGroup = hasId(gids, user.gid);
  if (hasUser && hasGroup) return { user: { ...user, additionalGids }, isReplaced: false };
  if (idCount(uids) === 1) return { user: { uid: 0, gid: 0, additionalGids: [] }, isReplaced: true };
  const [kind, id, ranges] = hasUser ? ['group', user.gid, gids] : ['user', user.uid, uids];
  throw new Error(
    `${kind} ${id} does not exist here: rootless containers have only ${idCount(ranges)} ids, as set in /etc/subuid and /etc/subgid`,
  );
}
