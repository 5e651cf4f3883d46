import { createHash } from 'node:crypto';
import { latin1Of } from '../../base/text/latin1.ts';
import { open } from 'node:fs/promises';
import type { KeyValue } from '../../wire/proto/etcd-types.ts';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { bucketName, decodeRevision, encodeRevision, metaName } from '../../store/etcd/backup/backup-schema.ts';
import { inBatches } from '../../store/etcd/backup/in-batches.ts';
import { etcd } from '../../store/etcd/state-machine/command.ts';
import { planBolt, writeBolt, type BoltBucket } from '../../store/bolt/bolt-writer.ts';
import type { BoltEntry } from '../../store/bolt/format.ts';

/** The revision and size of one change. */
export interface ChangeSize {
  readonly revision: number;
  readonly bytes: number;
}

/**
 * Returns the revision to compact at, so that the later changes fit in `bytesMax`.
 * The state at that revision stays.
 *
 *     revisions  3    4    5    6      bytesMax 50 → 4: only 5 and 6 stay as history
 *     bytes      40   40   30   20
 */
export function compactionFor(changes: readonly ChangeSize[], bytesMax: number): number {
  let bytes = 0;
  for (let i = changes.length - 1; i >= 0; i--) {
    bytes += changes[i]!.bytes;
    if (bytes > bytesMax) return changes[i]!.revision;
  }
  return 0;
}

export interface StoreCut {
  /** leaves out the changes after this revision */
  readonly revisionMax?: number;
  /** leaves out the oldest changes so that the rest fit in this size. The last state of each object always stays */
  readonly historyBytesMax?: number;
  /** drops leases, so that objects such as events no longer expire */
  readonly forgetLeases?: boolean;
}

const kvCodec = etcd.codec<KeyValue>('mvccpb.KeyValue');

const revisionOf = (key: Uint8Array): string => Buffer.from(key).toString('hex');

interface Kept {
  readonly compacted: number;
  /** for each key that exists at the compaction revision, the encoded revision (in hex) of its value at that point */
  readonly states: ReadonlySet<string>;
}

function planOf(backup: BackupFile, { revisionMax = Infinity, historyBytesMax = Infinity }: StoreCut): Kept {
  const changes: ChangeSize[] = [];
  for (const { main, bytes } of backup.records())
    if (main <= revisionMax) changes.push({ revision: main, bytes: bytes.length });
  const compacted = Math.max(backup.compactRevision(), compactionFor(changes, historyBytesMax));
  const last = new Map<string, string>();
  for (const { main, sub, tombstone, kv } of backup.records()) {
    if (main > compacted) break;
    const key = latin1Of(kv.key);
    if (tombstone) last.delete(key);
    else last.set(key, revisionOf(encodeRevision({ main, sub, tombstone })));
  }
  return { compacted, states: new Set(last.values()) };
}

function* keyEntries(backup: BackupFile, cut: StoreCut, { compacted, states }: Kept): Generator<BoltEntry> {
  const { revisionMax = Infinity, forgetLeases = false } = cut;
  for (const entry of backup.entries(bucketName.key)) {
    const main = decodeRevision(entry.key)?.main ?? 0;
    if (main > revisionMax) return;
    if (main <= compacted && !states.has(revisionOf(entry.key))) continue;
    const kv = forgetLeases && entry.value.length > 0 ? kvCodec.decode(entry.value) : undefined;
    const hasLease = kv !== undefined && kv.lease !== 0n;
    yield { key: entry.key.slice(), value: hasLease ? kvCodec.encode({ ...kv, lease: 0n }) : entry.value.slice() };
  }
}

function* metaEntries(backup: BackupFile, compacted: number): Generator<BoltEntry> {
  const names = new Set<string>([metaName.finishedCompact, metaName.scheduledCompact]);
  const revision = encodeRevision({ main: compacted, sub: 0, tombstone: false });
  const others = [...backup.entries(bucketName.meta)]
    .map(({ key, value }) => ({ key: Buffer.from(key), value: value.slice() }))
    .filter(({ key }) => !names.has(key.toString()));
  const own = compacted > 0 ? [...names].map((name) => ({ key: Buffer.from(name), value: revision })) : [];
  yield* [...others, ...own].sort((a, b) => Buffer.compare(a.key, b.key));
}

const copied = function* (entries: Iterable<BoltEntry>): Generator<BoltEntry> {
  for (const { key, value } of entries) yield { key: key.slice(), value: value.slice() };
};

/** Writes a copy of the snapshot, trimmed as `cut` specifies. */
export async function writeTrimmed(backup: BackupFile, file: string, cut: StoreCut): Promise<void> {
  const kept = planOf(backup, cut);
  const contentOf = (name: string): Iterable<BoltEntry> => {
    if (name === bucketName.key) return keyEntries(backup, cut, kept);
    if (name === bucketName.meta) return metaEntries(backup, kept.compacted);
    if (name === bucketName.lease && cut.forgetLeases === true) return [];
    return copied(backup.entries(name));
  };
  const buckets = Object.values(bucketName).map((name): BoltBucket => ({
    name,
    entries: () => inBatches(contentOf(name)),
  }));
  const hash = createHash('sha256');
  const handle = await open(file, 'w', 0o600);
  try {
    for await (const chunk of writeBolt(await planBolt(buckets))) {
      hash.update(chunk);
      await handle.writeFile(chunk);
    }
    await handle.writeFile(hash.digest());
  } finally {
    await handle.close();
  }
}
