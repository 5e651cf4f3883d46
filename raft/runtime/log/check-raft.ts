import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import { silentLog, type Log } from '../../../base/log.ts';
import type { SnapshotMeta } from '../../core/types.ts';
import { CorruptFileError, isAccessError } from '../disk/disk-error.ts';
import { readOfflineLog, readOnlyDisk, type OfflineLog } from './offline-log.ts';
import { SnapshotStore } from './snapshot-store.ts';
import { decodeJson, type WalMetadata } from '../wal/payload.ts';
import { decodeSegmentHeader, readRecord, recordType, segmentHeaderBytes } from '../wal/record.ts';
import { listSegments } from '../wal/segment-files.ts';

/** Damage or an inconsistency that the check found in a member's log or snapshots. */
export interface RaftFault {
  readonly file: string;
  readonly offset: number | undefined;
  readonly what: string;
}

export interface SnapshotFile {
  readonly file: string;
  readonly meta: SnapshotMeta;
  readonly bytes: number;
}

export interface RaftReport {
  /** undefined: the log cannot be read */
  readonly metadata: WalMetadata | undefined;
  readonly log: OfflineLog | undefined;
  readonly segments: number;
  readonly snapshots: readonly SnapshotFile[];
  readonly faults: readonly RaftFault[];
  /** leftovers of a crash that the next start repairs */
  readonly notes: readonly string[];
}

/** Checks the state machine's data in a snapshot; throws if the data is invalid. */
export type CheckImage = (chunks: AsyncIterable<Uint8Array>) => Promise<void>;

/** Turns an error into a fault. Rethrows errors such as EACCES, which do not mean that the data is damaged. */
function faultOf(path: string, error: unknown): RaftFault {
  if (isAccessError(error)) throw error;
  if (error instanceof CorruptFileError) return { file: error.file, offset: error.offset, what: error.what };
  return { file: path, offset: undefined, what: messageOf(error) };
}

/** Reads the log's metadata, which identifies its member and cluster. */
async function metadataOf(dir: string): Promise<WalMetadata> {
  const [first] = await listSegments(readOnlyDisk, dir);
  if (first === undefined) throw new Error('there is no log');
  const bytes = await readOnlyDisk.readFile(first.file);
  const header = decodeSegmentHeader(bytes);
  if (header === undefined) throw new CorruptFileError(first.file, 0, 'the segment header is damaged');
  const record = readRecord(bytes, segmentHeaderBytes, header.salt);
  const metadata =
    typeof record === 'string' || record.type !== recordType.metadata ? undefined : decodeJson(record.payload);
  if (metadata === undefined)
    throw new CorruptFileError(
      first.file,
      segmentHeaderBytes,
      'the metadata record that identifies the member is missing or damaged',
    );
  return metadata as WalMetadata;
}

/**
 * Checks that the entries' indexes and terms are in order and agree with the commit index and the last snapshot.
 * Entries may have a higher term than the hard state, which is written after them and can be lost in a crash.
 */
function* orderFaults({ hardState, mark, entries, lastIndex }: OfflineLog, dir: string): Generator<RaftFault> {
  const fault = (what: string): RaftFault => ({ file: dir, offset: undefined, what });
  let { index, term } = mark.logStart;
  for (const entry of entries) {
    if (entry.index !== index + 1) yield fault(`entry ${entry.index} follows entry ${index}`);
    if (entry.term < term)
      yield fault(`entry ${entry.index} has term ${entry.term}, but the entry before it has term ${term}`);
    ({ index, term } = entry);
  }
  if (hardState.commit > lastIndex) {
    yield fault(`the commit index is ${hardState.commit}, but the log ends at ${lastIndex}`);
  }
  if (mark.logStart.index > mark.index)
    yield fault(`the log begins after entry ${mark.logStart.index}, but its snapshot mark is at ${mark.index}`);
}

async function checkSnapshots(dir: string, checkImage: CheckImage): Promise<Pick<RaftReport, 'snapshots' | 'faults'>> {
  const snapshots: SnapshotFile[] = [];
  const faults: RaftFault[] = [];
  if (!existsSync(dir)) return { snapshots, faults };
  const store = await SnapshotStore.open(dir, false, silentLog, readOnlyDisk);
  for (const index of await store.indexes()) {
    const file = store.file(index);
    try {
      const { meta, chunks } = await store.load(index);
      if (meta.index !== index)
        faults.push({ file, offset: 0, what: `the file contains the snapshot at index ${meta.index}` });
      let bytes = 0;
      await checkImage(
        (async function* () {
          for await (const chunk of chunks) {
            bytes += chunk.length;
            yield chunk;
          }
        })(),
      );
      snapshots.push({ file, meta, bytes });
    } catch (error) {
      faults.push(faultOf(file, error));
    }
  }
  return { snapshots, faults };
}

/** Reads all of a member's log and snapshot files; changes nothing. `dataDir` holds `wal` and `snap`. */
export async function checkRaft(dataDir: string, checkImage: CheckImage): Promise<RaftReport> {
  const dir = join(dataDir, 'wal');
  const notes: string[] = [];
  const log: Log = {
    ...silentLog,
    warn: (fields, message) => void notes.push(`${message} (${Object.values(fields).join(', ')})`),
    child: () => log,
  };
  const { snapshots, faults } = await checkSnapshots(join(dataDir, 'snap'), checkImage);
  let segments = 0;
  try {
    segments = (await listSegments(readOnlyDisk, dir)).length;
    const metadata = await metadataOf(dir);
    const offline = await readOfflineLog(dataDir, metadata, log);
    const inOrder = [...orderFaults(offline, dir)];
    return { metadata, log: offline, segments, snapshots, faults: [...faults, ...inOrder], notes };
  } catch (error) {
    return {
      metadata: undefined,
      log: undefined,
      segments,
      snapshots,
      faults: [...faults, faultOf(dir, error)],
      notes,
    };
  }
}
