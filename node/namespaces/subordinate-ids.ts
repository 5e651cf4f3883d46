import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { promisify } from 'node:util';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { isInstalled } from '../../base/system/programs.ts';
import { subordinateLines, type SubordinateLine } from './subordinate-lines.ts';

const run = promisify(execFile);

export type IdRange = Omit<SubordinateLine, 'name'>;

/**
 * Returns a user's subordinate ids. `text` is the content of /etc/subuid or /etc/subgid, and `names` are the user's
 * name and uid.
 */
export function subordinateIds(text: string, names: readonly string[]): readonly IdRange[] | undefined {
  const own: IdRange[] = [];
  for (const { name, first, count } of subordinateLines(text)) {
    // the kernel refuses a map whose ranges overlap, as those of a repeated line do
    const overlaps = own.some((other) => first < other.first + other.count && other.first < first + count);
    if (names.includes(name) && !overlaps) own.push({ first, count });
  }
  const total = own.reduce((sum, { count }) => sum + count, 0);
  return total > 1 ? own : undefined;
}

/**
 * Maps root inside the namespace to the user outside, and all other ids to the user's subordinate ids, like
 * `unshare --map-root-user --map-auto`. Root takes id 0, so the first range is shortened by one. That way each further
 * range of 65,536 ids starts at a multiple of 65,536 inside the namespace, and a pod can get the whole range.
 */
export function idMap(own: number, ranges: readonly IdRange[]): [inside: number, outside: number, count: number][] {
  let inside = 1;
  const others = ranges.map(({ first, count }, i): [number, number, number] => {
    const from = inside;
    inside += i === 0 ? count - 1 : count;
    return [from, first, inside - from];
  });
  return [[0, own, 1], ...others.filter(([, , count]) => count > 0)];
}

export interface OwnIds {
  readonly uid: number;
  readonly gid: number;
  /** the subordinate uids; undefined if there are none, so that root is the only user in the namespace */
  readonly uids: readonly IdRange[] | undefined;
  readonly gids: readonly IdRange[] | undefined;
}

/**
 * Returns the user's name and uid. Empty if the user is not in /etc/passwd, as in many CI containers. `newuidmap`
 * refuses such a user.
 */
function ownNames(): string[] {
  try {
    const { username, uid } = userInfo();
    return [username, String(uid)];
  } catch {
    return [];
  }
}

export function ownIds(): OwnIds {
  const uid = process.geteuid!();
  const gid = process.getegid!();
  const names = ownNames();
  // some systems give each user subordinate ids, but lack `newuidmap`, without which the ids are useless
  const files = isInstalled('newuidmap') ? ['/etc/subuid', '/etc/subgid'] : [];
  const [uids, gids] = files.map((path) => subordinateIds(textOrEmpty(path), names));
  return { uid, gid, uids, gids };
}

/** Writes the uid and gid maps of a process. Without subordinate ids and `newuidmap`, only root is mapped. */
export async function mapIds(pid: number, { uid, gid, uids, gids }: OwnIds): Promise<void> {
  if (uids !== undefined && gids !== undefined) {
    try {
      await run('newuidmap', [String(pid), ...idMap(uid, uids).flat().map(String)]);
      await run('newgidmap', [String(pid), ...idMap(gid, gids).flat().map(String)]);
      return;
    } catch (error) {
      if (textOrEmpty(`/proc/${pid}/uid_map`).trim() !== '') throw error;
    }
  }
  writeFileSync(`/proc/${pid}/uid_map`, `0 ${uid} 1`);
  writeFileSync(`/proc/${pid}/setgroups`, 'deny');
  writeFileSync(`/proc/${pid}/gid_map`, `0 ${gid} 1`);
}
