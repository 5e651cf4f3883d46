import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { print } from '../../base/print.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { logFolderOf } from '../../store/etcd/backup/real-etcd-log.ts';
import { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { restoreBackup } from '../../store/etcd/backup/restore.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { parseInitialCluster } from '../etcd/member-settings.ts';
import { checkBackupFile } from '../../cluster/files.ts';
import { saveSnapshot } from './save-snapshot.ts';
import { statusText } from './status-text.ts';
import type { StoreAddress } from './store-connection.ts';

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

/** If `file` is the database of an etcd, says what its write-ahead log has added, or that the log is missing. */
export function reportEtcdLog(file: string, recovered: number): void {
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

/** Wraps backup errors in a UserError. Their messages are clear without a stack trace. */
export async function withUserErrors<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError(messageOf(error), 1, { cause: error });
  }
}

export async function status(file: string, format: string): Promise<void> {
  checkBackupFile(file, '');
  await withUserErrors(async () => {
    // a copied database file has no hash, but its status can still be read
    const backup = await BackupFile.open(file, { needsHash: false });
    try {
      const text = statusText(backup.status(), format);
      if (text === undefined) throw new UserError(`--write-out must be simple, table or json, not "${format}"`);
      print(text);
    } finally {
      backup.close();
    }
  });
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
  await withUserErrors(async () => {
    const bootstrap = bootstrapOf({ name, initialCluster, initialClusterToken, initialAdvertisePeerUrls });
    const restored = await restoreBackup({ file, dataDir, bootstrap, skipHashCheck, bumpRevision });
    const { memberId, clusterId, revision, records, leases, fromLog } = restored;
    print(
      `restored ${file} into ${dataDir}: revision ${revision}, ${counted(records, 'record')}, ${counted(leases, 'lease')}`,
    );
    reportEtcdLog(file, fromLog);
    print(`member ${memberId} of the new cluster ${clusterId}`);
  });
}
