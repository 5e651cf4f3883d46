import type { AuthMeta } from '../../auth/auth-store.ts';
import type { ConfState, Term } from '../../../raft/core/types.ts';
import type { BackendEntry, BackendSnapshot } from '../../backend/backend.ts';
import type { BoltBucket } from '../../bolt/bolt-writer.ts';
import type { BoltEntry } from '../../bolt/format.ts';
import { alarmCodec, authName, bucketName, encodeRevision, leaseCodec, metaName, u64 } from './backup-schema.ts';
import { authKey } from '../state-machine/auth-records.ts';
import { idToBigint, etcdIdText } from '../options/member-ids.ts';
import {
  indexKey,
  metaKey,
  nameOfKey,
  parseJson,
  parseLease,
  parseRecord,
  prefixes,
  emptyMeta,
  kvCodec,
  rangeOf,
  readJson,
  type Prefix,
} from '../state-machine/records.ts';
import type { MemberRecord } from '../options/member-record.ts';
import type { MetaRecord } from '../state-machine/store-state.ts';
import { storageVersion } from '../options/version.ts';

/** The backup metadata that is not stored in the backend. */
export interface BackupFacts {
  readonly term: Term;
  readonly confState: ConfState;
  /** true if the last compaction has finished deleting old revisions */
  readonly swept: boolean;
}

type Batches = AsyncIterable<readonly BoltEntry[]>;

async function* mapped(
  entries: AsyncIterable<readonly BackendEntry[]>,
  map: (entry: BackendEntry) => BoltEntry,
): Batches {
  for await (const batch of entries) yield batch.map(map);
}

/** Sorts the entries by key in memory, so use it only for small buckets. */
async function* sorted(
  entries: AsyncIterable<readonly BackendEntry[]>,
  map: (entry: BackendEntry) => BoltEntry,
): Batches {
  const all: BoltEntry[] = [];
  for await (const batch of entries) all.push(...batch.map(map));
  yield all.sort((a, b) => Buffer.compare(a.key, b.key));
}

const tag = { createRevision: 0x10, key: 0x0a } as const;

/**
 * Detects a tombstone without decoding the record. In an encoded mvccpb.KeyValue, the field after the key is the create
 * revision, unless the record is a tombstone.
 */
function isTombstone(record: Uint8Array): boolean {
  if (record[0] !== tag.key) return false;
  let at = 1;
  let length = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = record[at++] ?? 0;
    length += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) break;
  }
  return record[at + length] !== tag.createRevision;
}

function keyEntry({ key, value }: BackendEntry): BoltEntry {
  const bytes = Buffer.from(key.buffer, key.byteOffset, key.length);
  const tombstone = isTombstone(value);
  const revision = encodeRevision({ main: Number(bytes.readBigUInt64BE(1)), sub: bytes.readUInt32BE(9), tombstone });
  // etcd stores the same KeyValue message as we do, except that its tombstones hold only the key
  return { key: revision, value: tombstone ? kvCodec.encode({ key: parseRecord(key, value).key }) : value };
}

function leaseEntry({ key, value }: BackendEntry): BoltEntry {
  const { id, ttl } = parseLease(key, value);
  return { key: u64(BigInt.asUintN(64, id)), value: leaseCodec.encode({ ID: id, TTL: ttl }) };
}

function alarmEntry({ key }: BackendEntry): BoltEntry {
  const [id = '', alarm] = nameOfKey(key).split('/');
  const name = alarmCodec.encode({ memberID: idToBigint(id), alarm: Number(alarm) });
  return { key: name, value: new Uint8Array(0) };
}

/** Writes JSON by hand, because etcd needs ids as JSON numbers, and they are too large for a JavaScript number. */
function memberEntry({ key, value }: BackendEntry): BoltEntry {
  const id = nameOfKey(key);
  const { name, peerUrls, clientUrls, learner } = parseJson<MemberRecord>(value);
  const rest = JSON.stringify({
    peerURLs: peerUrls,
    ...(learner === true && { isLearner: true }),
    ...(name !== '' && { name }),
    ...(clientUrls.length > 0 && { clientURLs: clientUrls }),
  });
  return { key: Buffer.from(etcdIdText(id)), value: Buffer.from(`{"id":${idToBigint(id)},${rest.slice(1)}`) };
}

const removedEntry = ({ key }: BackendEntry): BoltEntry => ({
  key: Buffer.from(etcdIdText(nameOfKey(key))),
  value: Buffer.from('removed'),
});

function confStateJson({ voters, votersOutgoing, learners, learnersNext, autoLeave }: ConfState): string {
  const lists: [string, readonly string[]][] = [
    ['voters', voters],
    ['learners', learners],
    ['voters_outgoing', votersOutgoing],
    ['learners_next', learnersNext],
  ];
  const fields = lists.flatMap(([name, ids]) =>
    ids.length === 0 ? [] : [`"${name}":[${ids.map(idToBigint).join(',')}]`],
  );
  return `{${[...fields, `"auto_leave":${autoLeave}`].join(',')}}`;
}

async function* metaEntries(snapshot: BackendSnapshot, { term, confState, swept }: BackupFacts): Batches {
  const index = (await readJson<number>(snapshot, indexKey)) ?? 0;
  const { compactRevision } = (await readJson<MetaRecord>(snapshot, metaKey)) ?? emptyMeta;
  const compacted = encodeRevision({ main: Math.max(0, compactRevision), sub: 0, tombstone: false });
  const values: [string, Uint8Array, boolean][] = [
    [metaName.confState, Buffer.from(confStateJson(confState)), true],
    [metaName.consistentIndex, u64(index), true],
    // without this entry, etcd resumes the compaction at startup
    [metaName.finishedCompact, compacted, compactRevision > 0 && swept],
    [metaName.scheduledCompact, compacted, compactRevision > 0],
    [metaName.storageVersion, Buffer.from(storageVersion), true],
    [metaName.term, u64(term), true],
  ];
  const there = values.filter(([, , has]) => has);
  yield there.map(([name, value]) => ({ key: Buffer.from(name), value }));
}

/** We store users and roles in etcd's own format, under their names. So removing our key prefix is enough. */
const namedEntry = ({ key, value }: BackendEntry): BoltEntry => ({ key: key.subarray(1), value });

async function* authEntries(snapshot: BackendSnapshot): Batches {
  const meta = await readJson<AuthMeta>(snapshot, authKey);
  if (meta === undefined) return;
  const { enabled, revision } = meta;
  yield [
    { key: Buffer.from(authName.enabled), value: new Uint8Array([enabled ? 1 : 0]) },
    { key: Buffer.from(authName.revision), value: u64(revision) },
  ];
}

async function* nothing(): Batches {}

/**
 * Returns the bbolt buckets for a backup of the backend snapshot. Their entries are read lazily while the backup file
 * is written, so little memory is needed.
 */
export function backupBuckets(snapshot: BackendSnapshot, facts: BackupFacts): BoltBucket[] {
  const of = (prefix: Prefix): AsyncIterable<readonly BackendEntry[]> => snapshot.entries(rangeOf(prefix));
  const contents: Record<string, () => Batches> = {
    [bucketName.key]: () => mapped(of(prefixes.record), keyEntry),
    [bucketName.lease]: () => mapped(of(prefixes.lease), leaseEntry),
    [bucketName.meta]: () => metaEntries(snapshot, facts),
    [bucketName.members]: () => sorted(of(prefixes.member), memberEntry),
    [bucketName.membersRemoved]: () => sorted(of(prefixes.removed), removedEntry),
    [bucketName.alarm]: () => sorted(of(prefixes.alarm), alarmEntry),
    [bucketName.cluster]: nothing,
    [bucketName.auth]: () => authEntries(snapshot),
    [bucketName.authUsers]: () => mapped(of(prefixes.authUser), namedEntry),
    [bucketName.authRoles]: () => mapped(of(prefixes.authRole), namedEntry),
  };
  return Object.entries(contents).map(([name, entries]) => ({ name, entries }));
}
