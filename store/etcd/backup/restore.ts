import { makeFolder } from '../../../base/files/make-folder.ts';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { hasContent, moveContentUp, restoringName } from '../../../base/files/data-folder.ts';
import { syncToDisk } from '../../../base/files/write-whole.ts';
import type { AuthMeta } from '../../auth/auth-store.ts';
import type { BackendEntry } from '../../backend/backend.ts';
import { LevelBackend } from '../../backend/level-backend.ts';
import { alarmAction } from '../state-machine/alarms.ts';
import { applyChanges } from '../state-machine/apply-changes.ts';
import { authKey } from '../state-machine/auth-records.ts';
import { BackupFile } from './backup-file.ts';
import { alarmCodec, authName, bucketName, leaseCodec } from './backup-schema.ts';
import type { Identity } from '../state-machine/identity.ts';
import { type LooseCommand, commandCodec } from '../state-machine/command.ts';
import { stampDataVersion } from '../state-machine/data-version.ts';
import { idOfRestored } from '../options/member-ids.ts';
import type { Bootstrap } from '../options/member-options.ts';
import { unappliedChanges } from './real-etcd-log.ts';
import {
  identityKey,
  indexKey,
  jsonValue,
  leaseKey,
  leaseValue,
  metaKey,
  namedKey,
  prefixes,
  recordKey,
  kvCodec,
} from '../state-machine/records.ts';
import type { MetaRecord } from '../state-machine/store-state.ts';
import { inBatches } from './in-batches.ts';

export interface RestoreOptions {
  readonly file: string;
  /** must be missing or empty */
  readonly dataDir: string;
  /** the identity of the new member, and the member list of its cluster */
  readonly bootstrap: Bootstrap;
  /** accepts files with a wrong or missing hash */
  readonly skipHashCheck?: boolean;
  /**
   * the amount to add to the backup's revision. All revisions below the result count as compacted, so a client that is
   * ahead of the backup gets a compaction error, and reads everything again
   */
  readonly bumpRevision?: number;
  /** `bumpRevision` is added to this revision or to the backup's, whichever is higher */
  readonly bumpFrom?: number;
  /** distinguishes this cluster from others that are restored from the same file */
  readonly salt?: string;
}

export interface Restored {
  readonly memberId: string;
  readonly clusterId: string;
  readonly revision: number;
  readonly compactRevision: number;
  /** the number of key records: one for each stored revision of each key */
  readonly records: number;
  readonly leases: number;
  /** the number of changes that the file lacked, and that were replayed from a real etcd's write-ahead log */
  readonly fromLog: number;
}

/** the restored data counts as applied at this Raft index; the new cluster's log starts after it */
const firstIndex = 1;
/** JavaScript numbers are exact only up to 2^53. This limit leaves room below that for writes after a restore. */
const bumpedRevisionMax = 9e15;

type Counts = Record<'records' | 'leases', number>;

/** Yields the backup's key records and leases as backend entries, and counts them. */
function* contentOf(backup: BackupFile, counts: Counts): Generator<BackendEntry> {
  for (const { main, sub, tombstone, kv, bytes } of backup.records()) {
    counts.records++;
    // for a deletion, etcd stores only the key
    const value = tombstone ? kvCodec.encode({ key: kv.key, modRevision: main }) : bytes.slice();
    yield { key: recordKey({ modRevision: main, sub }), value };
  }
  for (const { value } of backup.entries(bucketName.lease)) {
    counts.leases++;
    const { ID: id, TTL: ttl } = leaseCodec.decode(value);
    yield { key: leaseKey(id), value: leaseValue({ id, ttl, renewals: 0, keys: new Set() }) };
  }
}

/** Yields users, roles, and whether authentication is enabled. */
function* authOf(backup: BackupFile): Generator<BackendEntry> {
  const buckets: [string, string][] = [
    [bucketName.authUsers, prefixes.authUser],
    [bucketName.authRoles, prefixes.authRole],
  ];
  for (const [bucket, prefix] of buckets) {
    for (const { key, value } of backup.entries(bucket)) {
      yield { key: Buffer.concat([Buffer.from(prefix), key]), value: value.slice() };
    }
  }
  const enabled = backup.get(bucketName.auth, authName.enabled);
  const revision = backup.get(bucketName.auth, authName.revision);
  if (enabled === undefined && revision === undefined) return;
  const meta: AuthMeta = {
    enabled: enabled?.[0] === 1,
    revision: revision?.length === 8 ? Number(revision.readBigUInt64BE()) : 1,
  };
  yield { key: authKey, value: jsonValue(meta) };
}

/** Yields commands that raise the backup's alarms, so that a replay of etcd's log refuses the same writes as etcd. */
function* alarmCommands(backup: BackupFile): Generator<LooseCommand> {
  for (const { key } of backup.entries(bucketName.alarm)) {
    yield { alarm: { ...alarmCodec.decode(key), action: alarmAction.activate } };
  }
}

/** Returns the identity of a restored member. `sha256` is the checksum of the backup. */
export const restoredIdentity = (
  { memberId, clusterId }: Pick<Bootstrap, 'memberId' | 'clusterId'>,
  sha256: string,
  salt = '',
): Identity => ({ memberId, clusterId: idOfRestored(clusterId, sha256, salt), restoredFor: clusterId });

function bumped(meta: MetaRecord, { bumpRevision = 0, bumpFrom = 0 }: RestoreOptions): MetaRecord {
  if (bumpRevision === 0) return meta;
  const revision = Math.max(meta.revision, bumpFrom) + bumpRevision;
  if (revision > bumpedRevisionMax) {
    throw new Error(`the revision would exceed ${bumpedRevisionMax}. Choose a smaller --bump-revision`);
  }
  return { revision, compactRevision: revision };
}

/** Mixes the changes from etcd's log into the backup's hash, so that the cluster ID depends on them too. */
function hashWith(sha256: string, changes: readonly LooseCommand[]): string {
  const hash = createHash('sha256').update(sha256);
  for (const command of changes) hash.update(commandCodec.encode(command));
  return hash.digest('hex');
}

async function fill(directory: string, options: RestoreOptions, backup: BackupFile): Promise<Restored> {
  const { bootstrap } = options;
  const logChanges = unappliedChanges(resolve(options.file), backup.consistentIndex());
  let meta: MetaRecord = { revision: backup.revision(), compactRevision: backup.compactRevision() };
  let { sha256 } = backup;
  let fromLog = 0;
  const counts = { records: 0, leases: 0 };
  const members = [...bootstrap.members].map(([id, member]) => ({ key: namedKey('m', id), value: jsonValue(member) }));
  function* entries(): Generator<BackendEntry> {
    yield* contentOf(backup, counts);
    yield* authOf(backup);
    yield* members;
    yield { key: metaKey, value: jsonValue(meta) };
    yield { key: indexKey, value: jsonValue(firstIndex) };
  }
  const backend = await LevelBackend.open(join(directory, 'store'));
  try {
    await backend.replace(inBatches(entries()));
    if (logChanges.length > 0) {
      ({ meta, changes: fromLog } = await applyChanges(backend, [...alarmCommands(backup), ...logChanges]));
    }
    if (fromLog > 0) sha256 = hashWith(sha256, logChanges);
    const identity = restoredIdentity(bootstrap, sha256, options.salt);
    // bump last, because transactions in etcd's log compare the revisions of the writes before them
    meta = bumped(meta, options);
    await backend.write([
      { key: metaKey, value: jsonValue(meta) },
      { key: identityKey, value: jsonValue(identity) },
    ]);
    await backend.sync();
    await stampDataVersion(directory);
    const { memberId, clusterId } = identity;
    return { memberId, clusterId, ...meta, ...counts, fromLog };
  } finally {
    await backend.close();
  }
}

/**
 * Creates the data directory of a new cluster's member from a backup. All members must use the same file. The cluster
 * ID depends on the file, so members of the old cluster, or of a cluster restored from another file, cannot join by
 * mistake. The data is built in a subfolder, so a member refuses to start after an interrupted restore, and an existing
 * directory keeps its owner and its disk.
 */
export async function restoreBackup(options: RestoreOptions): Promise<Restored> {
  const dataDir = resolve(options.dataDir);
  const exists = existsSync(dataDir);
  const temporary = join(dataDir, restoringName);
  if (hasContent(dataDir, restoringName))
    throw new Error(`data-dir ${JSON.stringify(dataDir)} exists, and is not empty`);
  const checkHash = options.skipHashCheck !== true;
  const backup = await BackupFile.open(options.file, { checkHash });
  try {
    await rm(temporary, { recursive: true, force: true });
    const older = `${dataDir}.restoring`; // left by 0.3.0 and earlier, if it has a store
    if (!exists && existsSync(join(older, 'store', 'current'))) await rm(older, { recursive: true });
    await makeFolder(temporary, 0o700);
    const restored = await fill(temporary, options, backup);
    moveContentUp(temporary);
    if (!exists) syncToDisk(dirname(dataDir));
    return restored;
  } catch (error) {
    await rm(temporary, { recursive: true, force: true });
    if (!exists) await rmdir(dataDir).catch(() => {}); // the folder may not have been created
    throw error;
  } finally {
    backup.close();
  }
}
