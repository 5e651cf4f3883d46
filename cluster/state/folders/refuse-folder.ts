import { existsSync, readlinkSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type BootstrapOptions, memberDefaults } from '../../../store/etcd/options/member-options.ts';
import { restoringName } from '../../../base/files/data-folder.ts';
import { isMissing } from '../../../base/files/is-missing.ts';
import { UserError } from '../../../base/user-error.ts';
import { contentOf, etcdFolderOf, findAncestorWith, findSubfoldersWith, isOurLog, namesIn } from './folder-content.ts';
import { takenNamesFault } from './cluster-names.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';

const namesShown = 3;

const databaseOf = (folder: string): string => join(etcdFolderOf(folder) ?? folder, 'member', 'snap', 'db');

/** Returns the command that converts a real etcd's data directory into one for a Kuorum member with these options. */
function importCommand(folder: string, options: BootstrapOptions): string {
  const {
    name,
    initialCluster,
    initialClusterToken = memberDefaults.initialClusterToken,
    initialAdvertisePeerUrls,
  } = options;
  const members = Object.entries(initialCluster).flatMap(([peer, urls]) => urls.map((url) => `${peer}=${url}`));
  const flags = [
    ['--name', name],
    ['--data-dir', `${etcdFolderOf(folder) ?? folder}.kuorum`],
    ['--initial-cluster', members.join()],
    ...(initialClusterToken === memberDefaults.initialClusterToken
      ? []
      : [['--initial-cluster-token', initialClusterToken]]),
    ['--initial-advertise-peer-urls', initialAdvertisePeerUrls.join()],
  ];
  const args = ['kuorum', 'snapshot', 'restore', databaseOf(folder), '--skip-hash-check', ...flags.flat()];
  return args.map(shellQuote).join(' ');
}

/**
 * Returns the advice to restore all Kuorum members from the same etcd member's database. The databases of the etcd
 * members may differ, because each was last written at a different moment.
 */
const otherMembersAdvice = ({ initialCluster }: BootstrapOptions): string =>
  Object.keys(initialCluster).length === 1
    ? ''
    : '. Create the data of the other members from a copy of the same folder';

const namesOf = (folder: string): string => {
  const names = namesIn(folder);
  return `${names.slice(0, namesShown).join(', ')}${names.length > namesShown ? ' …' : ''}`;
};

/** Describes a dangling symlink to a member's data. Such a link proves no loss, because its disk may be unmounted. */
export function danglingLinkFault(dir: string): string | undefined {
  for (const link of [dir, join(dir, 'raft'), join(dir, 'store')].filter(isMissing)) {
    try {
      return `${link} links to ${readlinkSync(link)}, which is missing. Mount its disk. If that data is lost, remove the link, so that the member can heal or be replaced`;
    } catch {
      // not a link
    }
  }
  return undefined;
}

/**
 * Returns why a member of the store must not use this folder. Returns undefined if the folder is unused or already
 * belongs to a Kuorum member.
 */
export function memberFolderFault(folder: string, options: BootstrapOptions): string | undefined {
  const dir = resolve(folder);
  const content = contentOf(dir);
  if (existsSync(join(dir, restoringName))) return `${dir} contains an unfinished restore. Empty it, and restore again`;
  if (content === undefined || content === 'member') return danglingLinkFault(dir);
  if (content === 'etcd') {
    const into = shellQuote(`${etcdFolderOf(dir) ?? dir}.kuorum`);
    return (
      `${dir} contains the data of an etcd member. Stop etcd, create a copy for Kuorum with \`${importCommand(dir, options)}\`, ` +
      `and run this command again with --data-dir ${into}${otherMembersAdvice(options)}`
    );
  }
  if (content === 'cluster')
    return `${dir} is the folder of a whole cluster. Start it with \`kuorum up --data-dir ${shellQuote(dir)}\``;
  const above = content === 'part' ? findAncestorWith(dir, 'member') : undefined;
  if (above !== undefined) return `${dir} is part of the data in ${above}. Use that folder`;
  const below = [...findSubfoldersWith(dir, 'member'), ...findSubfoldersWith(dir, 'etcd')];
  if (below.length > 0) return `${dir} is not a data directory, but contains one. Use ${below.join(' or ')}`;
  return `${dir} contains other files (${namesOf(dir)}). Use an empty or new folder`;
}

/**
 * Returns a warning if the folder holds the data of both a Kuorum member and a real etcd. The member ignores etcd's
 * data. Kuorum 0.1.0 could create such folders.
 */
export function unusedData(folder: string, options: BootstrapOptions): string | undefined {
  const dir = resolve(folder);
  if (contentOf(dir) !== 'member' || etcdFolderOf(dir) !== dir) return undefined;
  return `${dir} also contains the data of an etcd member, which Kuorum does not use. To use that data, create a copy with \`${importCommand(dir, options)}\``;
}

/**
 * Returns why a cluster must not be created here. Returns undefined if the folder already holds a cluster, or holds no
 * data of etcd or Kuorum.
 */
export function clusterFolderFault(folder: string): string | undefined {
  const dir = resolve(folder);
  const content = contentOf(dir);
  if (content === 'cluster') return undefined;
  const cluster = findAncestorWith(dir, 'cluster');
  if (cluster !== undefined && (content === 'member' || content === 'part')) {
    return `${dir} is part of the cluster in ${cluster}. Use that folder`;
  }
  if (content === 'etcd') {
    const into = shellQuote(`${etcdFolderOf(dir) ?? dir}.kuorum`);
    const restore = `kuorum restore ${shellQuote(databaseOf(dir))} --skip-hash-check --data-dir ${into}`;
    return (
      `${dir} contains the data of an etcd member. Stop etcd, create a cluster from a copy with \`${restore}\`, ` +
      `and start it with \`kuorum up --data-dir ${into}\``
    );
  }
  if (content === 'member' || content === 'part') {
    return `${dir} contains the data of a \`kuorum etcd\` member. Use an empty or new folder for the cluster`;
  }
  const below = findSubfoldersWith(dir, 'cluster');
  if (below.length > 0) return `${dir} contains a cluster in a subfolder. Use ${below.join(' or ')}, or a new folder`;
  return takenNamesFault(dir);
}

/**
 * Throws if the path of a backup is missing or is a folder. For a data directory, the error explains how to get a
 * backup file from it.
 */
export function checkBackupFile(file: string, flag = ' with --skip-hash-check'): void {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) throw new UserError(`${file}: no such file`);
  if (!stats.isDirectory()) return;
  const content = contentOf(resolve(file));
  if (content === 'etcd') {
    const database = shellQuote(databaseOf(resolve(file)));
    throw new UserError(
      `${file} is the data directory of an etcd member. Stop etcd, and use its database file ${database}${flag}`,
    );
  }
  const isOurs = content !== undefined && content !== 'other';
  throw new UserError(
    `${file} is a folder, not a snapshot${isOurs ? '. It contains data of Kuorum: start that cluster or member, and save a snapshot with `kuorum snapshot save`' : ''}`,
  );
}

/** Returns a hint about which folder the user probably meant, or undefined. Commands that only read data show it. */
export function suggestFolder(folder: string): string | undefined {
  const dir = resolve(folder);
  if (etcdFolderOf(dir) !== undefined) {
    const file = shellQuote(databaseOf(dir));
    return `it is the data of an etcd member; inspect it with \`kuorum snapshot status ${file}\``;
  }
  if (existsSync(join(dir, restoringName))) return 'it contains an unfinished restore: empty it, and restore again';
  const above = findAncestorWith(dir, 'cluster') ?? findAncestorWith(dir, 'member');
  if (above !== undefined) return `it is part of the data in ${above}: use that folder`;
  const below = [
    ...findSubfoldersWith(dir, 'cluster'),
    ...findSubfoldersWith(dir, 'member'),
    ...findSubfoldersWith(dir, 'etcd'),
  ];
  return below.length === 0 ? undefined : `there is data in ${below.join(' and ')}: use that folder`;
}

/** Returns why a write-ahead log must not be created here. Undefined for our own log or an empty folder. */
export function logFolderFault(folder: string): string | undefined {
  if (!isOurLog(folder)) return `${folder} contains the log of an etcd member. Use an empty folder`;
  if (namesIn(folder).some((name) => name.endsWith('.wal')) || contentOf(folder) === undefined) return undefined;
  return `${folder} contains files other than a log (${namesOf(folder)}). Use an empty or new folder`;
}

export function refuse(fault: string | undefined): void {
  if (fault !== undefined) throw new UserError(fault);
}
