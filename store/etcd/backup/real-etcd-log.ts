import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { crc32c } from '../../../base/crypto/crc32c.ts';
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import { etcdProto } from '../../../wire/proto/etcd.ts';
import type {
  AlarmRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  TxnRequest,
} from '../../../wire/proto/etcd-types.ts';
import { loadProto } from '../../../wire/proto/load.ts';
import { alarmAction } from '../state-machine/alarms.ts';
import type { LooseCommand } from '../state-machine/command.ts';

/**
 * Reads the write-ahead log of a real etcd (`member/wal`). etcd acknowledges a write before it commits that write to
 * its database (`member/snap/db`). So after a kill, some acknowledged changes are only in the log.
 *
 *     frame:   | length u56, padding u8 | record | padding … |      little-endian; a length of 0 marks the end of data
 *     record:  type 2 is an entry; type 4 sets the running checksum, which covers the data of all records
 *
 * https://github.com/etcd-io/etcd/tree/main/server/storage/wal
 */
const proto = `
syntax = "proto3";
package walpb;

message Record {
  int64 type = 1 [jstype = JS_NUMBER];
  uint32 crc = 2;
  bytes data = 3;
}
message Entry {
  int32 Type = 1;
  uint64 Term = 2 [jstype = JS_NUMBER];
  uint64 Index = 3 [jstype = JS_NUMBER];
  bytes Data = 4;
}
message Header {
  string username = 2;
  uint64 auth_revision = 3 [jstype = JS_NUMBER];
}
message V2Request {
  bytes method = 2;
}
message Request {
  etcdserverpb.PutRequest put = 4;
  etcdserverpb.DeleteRangeRequest delete_range = 5;
  etcdserverpb.TxnRequest txn = 6;
  etcdserverpb.CompactionRequest compaction = 7;
  etcdserverpb.LeaseGrantRequest lease_grant = 8;
  etcdserverpb.LeaseRevokeRequest lease_revoke = 9;
  etcdserverpb.AlarmRequest alarm = 10;
  Header header = 100;
  optional bytes auth_enable = 1000;
  optional bytes auth_disable = 1011;
  optional bytes auth_user_add = 1100;
  optional bytes auth_user_delete = 1101;
  optional bytes auth_user_change_password = 1103;
  optional bytes auth_user_grant_role = 1104;
  optional bytes auth_user_revoke_role = 1105;
  optional bytes auth_role_add = 1200;
  optional bytes auth_role_delete = 1201;
  optional bytes auth_role_grant_permission = 1203;
  optional bytes auth_role_revoke_permission = 1204;
}
`;

interface WalRecord {
  type: number;
  crc: number;
  data: Uint8Array;
}
interface WalEntry {
  Type: number;
  Index: number;
  Data: Uint8Array;
}
interface Request {
  header: { username: string; authRevision: number } | undefined;
  put: PutRequest | undefined;
  deleteRange: DeleteRangeRequest | undefined;
  txn: TxnRequest | undefined;
  leaseGrant: LeaseGrantRequest | undefined;
  leaseRevoke: { ID: bigint } | undefined;
  alarm: AlarmRequest | undefined;
}

const loaded = loadProto([...etcdProto, proto]);
export const etcdLog = {
  record: loaded.codec<WalRecord>('walpb.Record'),
  entry: loaded.codec<WalEntry>('walpb.Entry'),
  request: loaded.codec<Request & Record<string, unknown>>('walpb.Request'),
};

export const recordType = { entry: 2, crc: 4 } as const;
const normalEntry = 0;
export const frameHeadBytes = 8;
const segmentName = /^[0-9a-f]{16}-([0-9a-f]{16})\.wal$/;

const emptyHead = Buffer.alloc(frameHeadBytes);
const emptySector = Buffer.alloc(512);

function maybeDecode(bytes: Buffer): WalRecord | undefined {
  try {
    return etcdLog.record.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Yields records up to the first incomplete one, which a crash may have left. Throws at a damaged one. */
export function* recordsIn(bytes: Buffer): Generator<WalRecord> {
  let crc = 0;
  for (let at = 0; at + frameHeadBytes <= bytes.length;) {
    const length = bytes.readUIntLE(at, 6);
    const padding = bytes[at + 7]! & 0x7;
    const end = at + frameHeadBytes + length;
    if (length === 0 || end > bytes.length) return;
    const content = bytes.subarray(at + frameHeadBytes, end);
    const record = maybeDecode(content);
    if (record) crc = record.type === recordType.crc ? record.crc : crc32c(record.data, crc);
    const next = end + padding;
    if (crc !== record?.crc) {
      // a crash tears the last record, or leaves a sector unwritten
      const isLast =
        next + frameHeadBytes > bytes.length || emptyHead.equals(bytes.subarray(next, next + frameHeadBytes));
      if (isLast || content.includes(emptySector)) return;
      throw new Error(`the record at offset ${at} is damaged`);
    }
    yield record;
    at = next;
  }
}

/** Returns the WAL files that may contain entries after the index `applied`, in order. */
function segmentsAfter(folder: string, applied: number): string[] {
  const segments = readdirSync(folder)
    .filter((name) => segmentName.test(name))
    .sort();
  const firstIndex = (name: string): number => parseInt(segmentName.exec(name)![1]!, 16);
  const begin = segments.findLastIndex((name) => firstIndex(name) <= applied + 1);
  return segments.slice(Math.max(0, begin)).map((name) => join(folder, name));
}

/** The entries after `applied`. If a new leader has overwritten an entry, the one that was written later wins. */
function entriesAfter(folder: string, applied: number): readonly WalEntry[] {
  const entries: WalEntry[] = [];
  for (const file of segmentsAfter(folder, applied)) {
    for (const { type, data } of withErrorPrefix(file, () => [...recordsIn(readFileSync(file))])) {
      if (type !== recordType.entry) continue;
      const entry = etcdLog.entry.decode(data);
      while (entries.length > 0 && entries.at(-1)!.Index >= entry.Index) entries.pop();
      if (entry.Index > applied) entries.push(entry);
    }
  }
  const gap = entries.findIndex(({ Index }, i) => Index !== applied + 1 + i);
  if (gap >= 0) throw new Error(`etcd's log in ${folder} lacks entry ${applied + 1 + gap}`);
  return entries;
}

const v2Codec = loaded.codec<{ method: Uint8Array }>('walpb.V2Request');

/** Before 3.6, etcd logs a request of its v2 API at each start. It changes no v3 key, and is not a valid `Request`. */
const isV2 = (data: Uint8Array): boolean => v2Codec.decode(data).method.length > 0;

const isAuth = (request: Record<string, unknown>): boolean =>
  Object.entries(request).some(([name, value]) => name.startsWith('auth') && value !== undefined);

function commandOf(request: Request): LooseCommand | undefined {
  const { header, put, deleteRange, txn, leaseGrant, leaseRevoke, alarm } = request;
  // etcd also logs requests that only list alarms, and checks no permissions when it applies an alarm
  if (alarm) return alarm.action === alarmAction.get ? undefined : { alarm };
  const caller = { user: header?.username ?? '', authRevision: header?.authRevision ?? 0 };
  if (put ?? deleteRange ?? txn ?? leaseGrant) return { ...caller, put, deleteRange, txn, leaseGrant };
  return leaseRevoke && { ...caller, leaseRevoke: { id: leaseRevoke.ID } };
}

/** Returns where etcd keeps its log by default, if `file` is the database in an etcd's data directory. */
export const logFolderOf = (file: string): string | undefined =>
  basename(file) === 'db' && basename(dirname(file)) === 'snap' ? join(dirname(file), '..', 'wal') : undefined;

/**
 * Returns the changes of keys, leases and alarms that are in a real etcd's log but not yet in its database `file`,
 * whose applied index is `applied`. Returns none if the file is a snapshot or was copied without the log. Throws if an
 * unapplied entry changes users or roles: etcd must then be started and stopped once, to apply that entry.
 */
export function unappliedChanges(file: string, applied: number): readonly LooseCommand[] {
  const folder = logFolderOf(file);
  if (folder === undefined || !existsSync(folder)) return [];
  return entriesAfter(folder, applied).flatMap(({ Type: type, Data: data }) => {
    if (type !== normalEntry || data.length === 0 || isV2(data)) return [];
    const request = etcdLog.request.decode(data);
    if (isAuth(request)) {
      throw new Error(
        `${file} lacks changes of users or roles that are in etcd's log: start etcd once, stop it with SIGTERM, and repeat this command`,
      );
    }
    return commandOf(request) ?? [];
  });
}
