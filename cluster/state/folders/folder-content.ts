import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { readPart } from '../../../base/files/read-part.ts';

import { decodeSegmentHeader, segmentHeaderBytes } from '../../../raft/runtime/wal/record.ts';

/**
 * Guesses a folder's content from file names and first bytes.
 *
 *     cluster   cluster.json, replica-1 …            a data directory of `kuorum up`
 *     member    store and raft                       a replica, or a member of `kuorum etcd`
 *     part      raft, wal, store, db-1               a subfolder of a member
 *     etcd      member/snap/db, member/wal           a real etcd's data directory, or a folder in it
 *     other     anything else; certificates, settings and logs are ignored
 */
export type FolderContent = 'cluster' | 'member' | 'part' | 'etcd' | 'other';

/**
 * Names that do not count as data. `fixtures` has the certificates of --auto-tls, and `lost+found` belongs to the
 * file system.
 */
const besideData =
  /^\.|^(lost\+found|fixtures|pki|certs?|tls|ssl|conf|config|logs?|run)$|\.(crt|cer|pem|key|pub|csr|ya?ml|json|conf|cfg|ini|env|log|out|err|jsonl|txt|md|sock|pid|addr|tmp)$|^lock\./;

export function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return []; // the folder is absent, a file, or unreadable. The code that opens it later reports the error
  }
}

/** Like `namesIn`, but throws if the folder exists and cannot be read. For callers that act on an empty folder. */
export function readNames(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch (error) {
    return undefinedIfMissing(error) ?? [];
  }
}

/** False also below a folder that this user may not enter, such as `lost+found`, where `statSync` would throw. */
const isFolder = (path: string): boolean =>
  existsSync(path) && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** True if the folder holds Kuorum's WAL, or no WAL. etcd's segments have similar names, but lack our magic bytes. */
export function isOurLog(folder: string): boolean {
  const segment = namesIn(folder).find((name) => name.endsWith('.wal'));
  if (segment === undefined) return true;
  // pad a shorter file with zeros
  const head = Buffer.concat([readPart(join(folder, segment), 0, segmentHeaderBytes)], segmentHeaderBytes);
  // a damaged header is still ours if it begins with `KUOR`, because etcd's files begin with a record length
  return decodeSegmentHeader(head) !== undefined || head.toString('latin1', 0, 4) === 'KUOR';
}

/** True for a member's Raft folder, even if its log is damaged. The member itself reports the damage. */
const isRaft = (folder: string): boolean => {
  const names = namesIn(folder);
  return names.every((name) => besideData.test(name)) || names.includes('wal') || names.includes('snap');
};

const isStore = (folder: string): boolean => {
  const names = namesIn(folder);
  return names.every((name) => besideData.test(name)) || names.some((name) => /^(current|db-\d+)$/.test(name));
};

/** True for the folder `member` in a real etcd's data directory. */
const isEtcdMember = (folder: string): boolean =>
  basename(folder) !== 'raft' &&
  (existsSync(join(folder, 'snap', 'db')) || (isFolder(join(folder, 'wal')) && !isOurLog(join(folder, 'wal'))));

function isMember(folder: string, names: readonly string[]): boolean {
  const raft = names.includes('raft');
  const store = names.includes('store');
  if (!raft && !store) return names.includes('version.json');
  return (!raft || isRaft(join(folder, 'raft'))) && (!store || isStore(join(folder, 'store')));
}

/** Returns undefined if the folder contains no data. */
export function contentOf(folder: string): FolderContent | undefined {
  const names = namesIn(folder);
  if (names.includes('cluster.json')) return 'cluster';
  if (isMember(folder, names)) return 'member';
  if (etcdFolderOf(folder) !== undefined) return 'etcd';
  if (names.includes('wal') || names.some((name) => name.endsWith('.wal'))) return 'part';
  if (names.some((name) => /^db-\d+$/.test(name)) || (names.includes('CURRENT') && /^db-\d+$/.test(basename(folder)))) {
    return 'part';
  }
  return names.every((name) => besideData.test(name)) ? undefined : 'other';
}

/** If the folder is a real etcd's data directory, or lies inside one, returns that data directory. */
export function etcdFolderOf(folder: string): string | undefined {
  if (isEtcdMember(join(folder, 'member'))) return folder;
  if (isEtcdMember(folder)) return dirname(folder);
  const isPart = ['snap', 'wal'].includes(basename(folder)) && isEtcdMember(dirname(folder));
  return isPart ? dirname(dirname(folder)) : undefined;
}

/** The maximum depth of a member's subfolders, as in raft/wal and store/db-1. */
const partDepth = 2;

/** Returns the nearest folder, at most two levels up, whose content is `kind`. */
export function findAncestorWith(folder: string, kind: FolderContent): string | undefined {
  let above = dirname(folder);
  for (let i = 0; i < partDepth; i++, above = dirname(above)) if (contentOf(above) === kind) return above;
  return undefined;
}

/** Returns the direct subfolders whose content is `kind`, except for unfinished restores. */
export const findSubfoldersWith = (folder: string, kind: FolderContent): string[] =>
  namesIn(folder)
    .map((name) => join(folder, name))
    .filter((path) => !path.endsWith('.restoring') && isFolder(path) && contentOf(path) === kind);
