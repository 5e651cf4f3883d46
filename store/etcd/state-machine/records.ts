/**
 * The records in the backend. The first letter of a key is the record's kind, and the `r` records sort by revision. If
 * you add a kind of record or a log command, increase `storeFormatVersion` (data-version.ts), so that older releases
 * refuse the data instead of ignoring records.
 *
 *     r <revision 8 bytes> <sub 4 bytes>   a value, or a tombstone (version 0)
 *     l <lease 8 bytes>                    a lease
 *     m <member>                           a member's name and URLs
 *     a <member>/<alarm>                   an alarm
 *     g <member>                           a removed member (gone)
 *     s <session>                          a session's applied sequence numbers, to skip duplicate proposals
 *     u <name>, o <name>                   a user, a role (see auth-records.ts)
 *     x index, x meta, x auth              applied index; revision and compaction revision; state of authentication
 *     y identity                           this member's id and cluster id; kept when a snapshot is installed
 *     y removed                            set once this member learns that it was removed from its cluster
 */
import type { Backend } from '../../backend/backend.ts';
import { etcd } from './command.ts';
import type { KeyValue } from '../../../wire/proto/etcd-types.ts';
import type { Lease, NewRecord, RecordId } from '../../mvcc/types.ts';

export const textBytes = (value: string): Uint8Array => new Uint8Array(Buffer.from(value));
export const kvCodec = etcd.codec<KeyValue>('mvccpb.KeyValue');

export const prefixes = {
  record: 'r',
  lease: 'l',
  member: 'm',
  alarm: 'a',
  removed: 'g',
  session: 's',
  authUser: 'u',
  authRole: 'o',
  meta: 'x',
  local: 'y',
} as const;
export type Prefix = (typeof prefixes)[keyof typeof prefixes];
/** all keys of one kind of record */
export const rangeOf = (prefix: Prefix) => ({
  gte: textBytes(prefix),
  lt: textBytes(String.fromCharCode(prefix.charCodeAt(0) + 1)),
});
export const recordRange = rangeOf(prefixes.record);
export const localRange = rangeOf(prefixes.local);
export const replicatedRange = { lt: textBytes('y') };

export const indexKey = textBytes('x index');
export const metaKey = textBytes('x meta');
export const identityKey = textBytes('y identity');
export const removedKey = textBytes('y removed');

export const jsonValue = (value: unknown): Uint8Array => textBytes(JSON.stringify(value));
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters
export const parseJson = <T>(value: Uint8Array): T => JSON.parse(Buffer.from(value).toString()) as T;

/** Returns undefined if the record is missing. */
export async function readJson<T>(backend: Pick<Backend, 'get'>, key: Uint8Array): Promise<T | undefined> {
  const value = await backend.get(key);
  return value && parseJson<T>(value);
}
/** the revisions of a backend that has no `metaKey` yet */
export const emptyMeta = { revision: 1, compactRevision: -1 };

export function recordKey(record: RecordId): Uint8Array {
  const key = Buffer.allocUnsafe(13);
  key[0] = 'r'.charCodeAt(0);
  key.writeUInt32BE(Math.floor(record.modRevision / 0x1_0000_0000), 1);
  key.writeUInt32BE(record.modRevision >>> 0, 5);
  key.writeUInt32BE(record.sub, 9);
  return key;
}

export const recordValue = (record: KeyValue): Uint8Array => kvCodec.encode(record);

/** the sub-revision in a record's key */
export const subOf = (key: Uint8Array): number =>
  ((key[9]! << 24) | (key[10]! << 16) | (key[11]! << 8) | key[12]!) >>> 0;

export function parseRecord(key: Uint8Array, value: Uint8Array): NewRecord {
  const { key: name, createRevision, modRevision, version, value: content, lease } = kvCodec.decode(value);
  return { key: name, createRevision, modRevision, version, value: content, lease, sub: subOf(key) };
}

export function leaseKey(id: bigint): Uint8Array {
  const key = Buffer.alloc(9);
  key[0] = 'l'.charCodeAt(0);
  key.writeBigInt64BE(id, 1);
  return key;
}

export const leaseValue = ({ ttl, renewals }: Lease): Uint8Array => jsonValue({ ttl, renewals });

export function parseLease(key: Uint8Array, value: Uint8Array): Pick<Lease, 'id' | 'ttl' | 'renewals'> {
  const id = Buffer.from(key.buffer, key.byteOffset, key.byteLength).readBigInt64BE(1);
  return { id, ...parseJson<{ ttl: number; renewals: number }>(value) };
}

export const namedKey = (prefix: 'm' | 'a' | 's' | 'g', name: string): Uint8Array => textBytes(`${prefix}${name}`);
export const nameOfKey = (key: Uint8Array): string => Buffer.from(key).toString().slice(1);
