import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { print } from '../../base/print.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { logFolderOf } from '../../store/etcd/backup/real-etcd-log.ts';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { restoreBackup, type Restored } from '../../store/etcd/backup/restore.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import { parseInitialCluster } from '../etcd/member-settings.ts';
import { checkBackupFile } from '../../cluster/files.ts';
import { saveSnapshot } from './save-snapshot.ts';
import { statusText } from './status-text.ts';
import type { StoreAddress } from './store-connection.ts';
import { withBackup } from './with-backup.ts';

export interface RestoreFlags {
  readonly name: string;
  readonly dataDir?: string;
  readonly initialCluster?: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: string;
  readonly skipHashCheck?: boolean;
  readonly bumpRevision: number;
  readonly markCompacted?: boolean;
}

export async function save(file: string, address: StoreAddress, signal: AbortSignal): Promise<void> {
  const { version } = await saveSnapshot({ address, file, signal }).catch((error: unknown) => {
    throw signal.aborted ? new UserError('interrupted; no snapshot was saved', 1, { cause: error }) : error;
  });
  print(`Snapshot saved at ${file}`);
  if (version !== '') print(`Server version ${version}`);
}

/**
 * Prints what was restored from `file` into `target`. If `file` is an etcd's database, also prints how many changes
 * came from that etcd's write-ahead log, or warns that the log is missing.
 */
export function reportRestored(file: string, target: string, restored: Restored): void {
  const { revision, records, leases, fromLog: recovered } = restored;
  const content = `revision ${revision}, ${counted(records, 'record')}, ${counted(leases, 'lease')}`;
  print(`restored ${file} into ${target}: ${content}`);
  const folder = logFolderOf(resolve(file));
  if (recovered > 0) {
    print(
      `Recovered ${counted(recovered, 'change')} that etcd had written to its write-ahead log but not yet to its database`,
    );
  } else if (folder !== undefined && !existsSync(folder)) {
    print(
      `Warning: ${folder} is missing. If etcd was killed, the restored data may lack its last acknowledged writes. ` +
        `If etcd ran with --wal-dir DIR, run \`ln -s DIR ${shellQuote(folder)}\` with an absolute DIR, and restore again`,
    );
  }
}

export async function status(file: string, format: string): Promise<void> {
  checkBackupFile(file, '');
  // a copied database file has no hash, but its status can still be read
  const found = await withBackup(file, (backup) => backup.status(), { needsHash: false }).catch(throwUserError);
  const text = statusText(found, format);
  if (text === undefined) throw new UserError(`--write-out must be simple, table or json, not "${format}"`);
  print(text);
}

export async function restore(file: string, flags: RestoreFlags): Promise<void> {
  const { name, initialClusterToken, bumpRevision, markCompacted = false, skipHashCheck = false } = flags;
  if (bumpRevision > 0 !== markCompacted) {
    throw new UserError(
      'use --bump-revision and --mark-compacted together, so that clients that have seen newer revisions than the backup restart their watches',
    );
  }
  checkBackupFile(file);
  const dataDir = flags.dataDir ?? `${name}.etcd`;
  const initialAdvertisePeerUrls = flags.initialAdvertisePeerUrls.split(',');
  const alone = initialAdvertisePeerUrls.map((url) => `${name}=${url}`).join();
  const initialCluster = parseInitialCluster(flags.initialCluster ?? alone);
  const restoreMember = async (): Promise<void> => {
    const bootstrap = bootstrapOf({ name, initialCluster, initialClusterToken, initialAdvertisePeerUrls });
    const restored = await restoreBackup({ file, dataDir, bootstrap, skipHashCheck, bumpRevision });
    reportRestored(file, dataDir, restored);
    print(`member ${restored.memberId} of the new cluster ${restored.clusterId}`);
  };
  await restoreMember().catch(throwUserError);
}
