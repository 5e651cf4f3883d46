import { textOrEmpty } from '../../../base/system/text-or-empty.ts';
import { userNameIn } from '../../../base/system/user-name.ts';
import { idCount, isInitialUserNamespace, type IdRange } from '../../../base/system/id-ranges.ts';
import { subordinateLines } from '../../namespaces/subordinate-lines.ts';

/** Users and groups that exist in a user namespace. */
export interface ExistingIds {
  readonly uids: readonly IdRange[];
  readonly gids: readonly IdRange[];
}

/** the number of ids that a pod with `hostUsers: false` gets, including the id of its root user */
export const idsPerPod = 65_536;
/** Ids are split into ranges of `idsPerPod`. Range 0 belongs to the node's own users, so pods start at this one. */
const firstRange = 1;
const subordinateFrom = 100_000;

/** True if the ids lie within one of `ranges`. A mapping cannot span two ranges of the parent user namespace. */
const isInOne = (ranges: readonly IdRange[], from: number, length: number): boolean =>
  ranges.some(({ first, count }) => from >= first && from + length <= first + count);

export const hasIds = ({ uids, gids }: ExistingIds, { first, count }: IdRange): boolean =>
  isInOne(uids, first, count) && isInOne(gids, first, count);

/** Returns the first id of each range that pods can get here, for at most `max` ranges. */
export function podRanges(ids: ExistingIds, max: number): number[] {
  const ends = ids.uids.map(({ first, count }) => first + count);
  const last = Math.min(Math.floor(Math.max(0, ...ends) / idsPerPod), max + firstRange);
  return Array.from({ length: Math.max(0, last - firstRange) }, (_, i) => (firstRange + i) * idsPerPod).filter(
    (first) => hasIds(ids, { first, count: idsPerPod }),
  );
}

export interface UserFiles {
  /** the content of /proc/self/uid_map */
  readonly uidMap: string;
  readonly passwd: string;
  readonly subuid: string;
  readonly subgid: string;
}

const userFiles = (): UserFiles => ({
  uidMap: textOrEmpty('/proc/self/uid_map'),
  passwd: textOrEmpty('/etc/passwd'),
  subuid: textOrEmpty('/etc/subuid'),
  subgid: textOrEmpty('/etc/subgid'),
});

/**
 * Returns advice on how to get enough subordinate ids for one more pod. The advice is for the unprivileged host user
 * who is mapped to root in this user namespace.
 */
export function howToGetIds(ids: ExistingIds, files = userFiles()): string {
  if (isInitialUserNamespace(ids.uids)) return '';
  const [, outside = ''] = files.uidMap.trim().split(/\s+/);
  const name = userNameIn(files.passwd, outside) ?? outside;
  const lines = [files.subuid, files.subgid].flatMap(subordinateLines);
  const from = Math.max(subordinateFrom, ...lines.map(({ first, count }) => first + count));
  const existing = Math.min(idCount(ids.uids), idCount(ids.gids));
  // pad, so that the pod's range starts at a multiple of `idsPerPod`
  const unaligned = existing === 1 ? idsPerPod : (idsPerPod - (existing % idsPerPod)) % idsPerPod;
  const line = `${name}:${from}:${unaligned + idsPerPod}`;
  return `add the line ${line} to /etc/subuid and /etc/subgid, then restart the cluster with \`kuorum down\` and \`kuorum up\``;
}
