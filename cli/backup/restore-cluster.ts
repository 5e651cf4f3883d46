import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { print, notice } from '../../base/print.ts';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { authName, bucketName } from '../../store/etcd/backup/backup-schema.ts';
import { type Restored, restoreBackup } from '../../store/etcd/backup/restore.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { counted } from '../../base/text/counted.ts';
import {
  doWork,
  finishWork,
  unfinishedWork,
  restoredDirOf,
  runningComponents,
  wantedFor,
  withClusterFolder,
  storeFlagsOf,
  storeUser,
} from '../../cluster/cluster.ts';
import {
  checkBackupFile,
  findFolder,
  refuseOtherFile,
  refuseUnfinishedJoin,
  findState,
  layoutOf,
  noteOrigin,
  requireOwnStore,
  restoredRevisionOf,
  saveState,
  updateState,
  refuseOnMachines,
  plainName,
} from '../../cluster/files.ts';
import type { Layout } from '../../cluster/files.ts';
import { reportRestored } from './snapshot-actions.ts';
import { withBackup } from './with-backup.ts';

export interface RestoreClusterOptions {
  readonly file?: string;
  readonly dataDir?: string;
  readonly skipHashCheck?: boolean;
  readonly bumpRevision: number;
}

const instead = 'Use `etcdutl snapshot restore`, or restore into a new cluster without store.endpoints';
const unchanged = 'Nothing was changed';

function lockedOutText({ replicas, pkiDir }: Layout): string {
  const file = (name: string): string => shellQuote(join(pkiDir, name));
  const pair = `--cert ${file('apiserver-etcd-client.crt')} --key ${file('apiserver-etcd-client.key')}`;
  const etcdctl = `etcdctl --endpoints ${replicas[0]?.clientUrl} --cacert ${file('etcd-ca.crt')} ${pair} --user root`;
  return [
    `Warning: the backup has authentication enabled, but no user ${storeUser}, so the API servers cannot read it. While \`kuorum up\` waits, run:`,
    `  ${etcdctl} user add ${storeUser} --no-password`,
    `  ${etcdctl} user grant-role ${storeUser} root`,
  ].join('\n');
}

const locksOutApiServers = (backup: BackupFile): boolean =>
  backup.get(bucketName.auth, authName.enabled)?.[0] === 1 && backup.get(bucketName.authUsers, storeUser) === undefined;

function refuseRunning(layout: Layout): void {
  const running = runningComponents(layout).map(plainName);
  if (running.length === 0) return;
  throw new UserError(
    `${unchanged}, because the cluster is running (${running.join(', ')}). Stop it first with \`kuorum down\``,
  );
}

/** Returns the flag that chose the cluster. Without it, `kuorum up` would start the current folder's cluster. */
function clusterFlag({ dataDir, file }: RestoreClusterOptions): string {
  if (dataDir !== undefined) return ` --data-dir ${shellQuote(dataDir)}`;
  return file === undefined ? '' : ` -f ${shellQuote(file)}`;
}

/** Restores the backup into a new folder for each replica. The caller swaps the new stores in once all exist. */
async function makeStores(layout: Layout, backup: string, options: RestoreClusterOptions): Promise<Restored[]> {
  const salt = randomBytes(16).toString('hex');
  // An earlier restore may have bumped the revision. Clients have seen the bumped revision, so this restore must start
  // at a higher one.
  const bumpFrom = restoredRevisionOf(layout.dataDir);
  const made: Restored[] = [];
  for (const replica of layout.replicas) {
    const bootstrap = bootstrapOf(storeFlagsOf(layout, replica, layout.replicas.length));
    const { bumpRevision, skipHashCheck = false } = options;
    const dataDir = restoredDirOf(layout, replica.name);
    made.push(await restoreBackup({ file: backup, dataDir, bootstrap, skipHashCheck, bumpRevision, bumpFrom, salt }));
  }
  return made;
}

/**
 * Replaces the store of every replica with the data of a backup. Certificates and configuration are kept, so
 * kubeconfigs and service account tokens remain valid. The replicas' old data is moved aside.
 */
export async function restoreCluster(backup: string, options: RestoreClusterOptions): Promise<void> {
  checkBackupFile(backup);
  const place = findFolder(options, 'project');
  const restore = async (dataDir: string): Promise<void> => {
    // restore into the existing cluster; if its data folder is lost, into the cluster that cluster.yaml describes
    const existing = findState(dataDir);
    if (existing) refuseOtherFile(options, place, existing.config);
    else refuseUnfinishedJoin(dataDir);
    const wanted = existing ? undefined : wantedFor({ file: options.file, dataDir: options.dataDir }, place, dataDir);
    const layout = existing ?? layoutOf(wanted!.config);
    requireOwnStore(layout.config, 'a restore', instead);
    refuseOnMachines(
      layout.config,
      '`kuorum restore`',
      'Restore into a new cluster with --data-dir, and let the machines join that cluster',
    );
    refuseRunning(layout);
    // finish an interrupted restore first. Skip an interrupted `recover`, because this restore replaces its data
    if (unfinishedWork(layout)?.kind === 'restore') await finishWork(layout, notice);
    const [restored] = (await makeAll(layout, backup, options)) as [Restored];
    if (wanted !== undefined) {
      saveState(wanted.config);
      noteOrigin(dataDir, wanted.origin);
    }
    updateState(dataDir, { restoredRevision: Math.max(restored.revision, restoredRevisionOf(dataDir)) });
    await doWork(layout, { kind: 'restore' }, print);
    reportRestored(backup, counted(layout.replicas.length, 'replica'), restored);
    if (await withBackup(backup, locksOutApiServers, { checkHash: false })) print(lockedOutText(layout));
    if (existing === undefined)
      print(`This is a new cluster in ${place.folder}. To restore into an existing one, name it with --data-dir.`);
    print(`\`kuorum up${clusterFlag(options)}\` starts the cluster with the restored data.`);
  };
  await withClusterFolder(place, restore, notice);
}

/** Makes the new stores of all replicas. If one fails, all new stores are removed. */
async function makeAll(layout: Layout, backup: string, options: RestoreClusterOptions): Promise<Restored[]> {
  const removeNew = (): void => {
    for (const { name } of layout.replicas) rmSync(restoredDirOf(layout, name), { recursive: true, force: true });
  };
  removeNew();
  return makeStores(layout, backup, options).catch((error: unknown) => {
    removeNew();
    throw new UserError(`${unchanged}: ${messageOf(error)}`, 1, { cause: error });
  });
}
