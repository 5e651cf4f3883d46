import { randomBytes } from 'node:crypto';
import { throwUserError } from '../../../base/user-error.ts';
import { restoreBackup } from '../../../store/etcd/backup/restore.ts';
import { writeBackup } from '../../../store/etcd/backup/write-backup.ts';
import { bootstrapOf } from '../../../store/etcd/options/member-options.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import { checkBackupFile } from '../../state/folders/refuse-folder.ts';
import { layoutOf, type Layout } from '../../state/layout/layout.ts';
import { noteRestored, saveState } from '../../state/layout/state.ts';
import { storeFlagsOf } from '../../state/layout/store-flags.ts';
import { leasesPrefix, isHeartbeatKey } from './plan-restore.ts';
import type { StoredState } from './stored-state.ts';

/** The TTL of restored events, the same as the default for new ones. */
export const eventSeconds = 3600;
const eventLease = 1n;
/** Appended to the error for an etcd data directory. The library cannot skip the hash check, so it names the CLI. */
const restoreAdvice = ' with the command `kuorum restore --skip-hash-check`';

/** Writes the objects into a file from which new clusters can start. The file has etcd's snapshot format. */
export function saveSnapshotFile(state: StoredState, file: string): Promise<void> {
  // drop Leases and heartbeat keys, because the processes that hold them do not exist in a new cluster
  const kept = [...state].filter(([key]) => !isHeartbeatKey(key) && !key.startsWith(leasesPrefix));
  const puts = kept.map(([key, { value, lease }]) => ({
    put: { key: Buffer.from(key), value, ...(lease !== '0' && { lease: eventLease }) },
  }));
  return writeBackup(file, [{ leaseGrant: { ID: eventLease, TTL: eventSeconds } }, ...puts]);
}

/** Creates the stores of a new cluster from a snapshot file. Throws a UserError if the file is not a snapshot. */
export async function beginWithSnapshotFile(config: ClusterConfig, file: string): Promise<Layout> {
  checkBackupFile(file, restoreAdvice);
  const salt = randomBytes(16).toString('hex');
  const layout = layoutOf(config);
  for (const replica of layout.replicas) {
    const bootstrap = bootstrapOf(storeFlagsOf(layout, replica));
    await restoreBackup({ file, dataDir: replica.dir, bootstrap, salt }).catch(throwUserError);
  }
  saveState(config);
  noteRestored(layout);
  return layout;
}
