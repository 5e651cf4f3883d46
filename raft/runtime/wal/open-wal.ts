import { dirname } from 'node:path';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import type { Log } from '../../../base/log.ts';
import { systemRandom, type Random } from '../../../base/random.ts';
import type { HardState, LogIndex } from '../../core/types.ts';
import { CorruptFileError, WrongDataDirError, withDiskError } from '../disk/disk-error.ts';
import { systemDisk, type Disk, type DiskFile } from '../disk/disk.ts';
import type { ReachFaultPoint } from '../fault-point.ts';
import type { SnapshotMark, WalMetadata } from './payload.ts';
import { decodeSegmentHeader, walFormatVersion, type SegmentHeader } from './record.ts';
import { WalReplay, type WalState } from './replay.ts';
import { listSegments, syncDir, type SegmentName } from './segment-files.ts';
import { faultText, scanSegment } from './segment-scan.ts';
import { createSegment, defaultSegmentBytes, Wal, type DiskFault, type Segment, type WalOptions } from './wal.ts';

export interface OpenWalOptions {
  readonly dir: string;
  readonly metadata: WalMetadata;
  /** the initial state, used if a new log is created */
  readonly initial: { readonly mark: SnapshotMark; readonly hardState: HardState };
  /** the last entry that the state machine has stored. A log that ends before it is refused, and left as it is */
  readonly applied?: LogIndex;
  /** true if the member has had a log. It has voted and acknowledged entries, so it must not begin a new one */
  readonly hasRun?: boolean;
  readonly fsync: boolean;
  readonly segmentBytes?: number;
  readonly diskFault?: DiskFault;
  readonly faultPoint?: ReachFaultPoint;
  /** default: the real file system */
  readonly disk?: Disk;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly log: Log;
}

function writerOptions(options: OpenWalOptions): WalOptions {
  const { dir, fsync, segmentBytes = defaultSegmentBytes, diskFault, faultPoint } = options;
  const { disk = systemDisk, clock = systemClock, random = systemRandom } = options;
  return { dir, fsync, segmentBytes, diskFault, faultPoint, disk, clock, random };
}

/** Where the last record of a log ends. */
export interface LogEnd {
  readonly file: string;
  readonly offset: number;
}

export interface OpenedWal {
  readonly wal: Wal;
  readonly state: WalState;
  readonly end: LogEnd;
  readonly created: boolean;
}

/** Throws CorruptFileError if the log lacks entries that the state machine has applied. */
export function checkHasApplied({ file, offset }: LogEnd, lastIndex: LogIndex, applied: LogIndex): void {
  if (applied <= lastIndex) return;
  const what = `the log ends at entry ${lastIndex}, but the state machine has applied ${applied}`;
  throw new CorruptFileError(file, offset, `${what}: the log was truncated or lost`);
}

/** Opens the log or makes a new one; throws CorruptFileError, WrongDataDirError or DiskError. */
export async function openWal(options: OpenWalOptions): Promise<OpenedWal> {
  const { dir, fsync, initial, applied = 0, disk = systemDisk } = options;
  const segments = await withDiskError('opening', dir, () => listSegments(disk, dir).catch(undefinedIfMissing));
  if (segments?.length) return readWal(options, disk, segments);
  if (options.hasRun === true || applied > initial.mark.index) {
    const what = 'it has no log, but the member has run before: the log was lost, or its disk is not mounted';
    throw new CorruptFileError(dir, 0, what);
  }
  await withDiskError('opening', dir, () => disk.mkdir(dir));
  if (fsync) await syncDir(disk, dirname(dir));
  return createWal(options);
}

async function createWal(options: OpenWalOptions): Promise<OpenedWal> {
  const { metadata, initial } = options;
  const walOptions = writerOptions(options);
  const head = { metadata, mark: initial.mark, hardState: initial.hardState, lastIndex: initial.mark.index };
  const { segment, handle, salt } = await createSegment(walOptions, head, 1);
  const wal = new Wal(walOptions, head, [segment], { handle, salt });
  const state = { ...initial, entries: [], lastIndex: head.lastIndex };
  return { wal, state, end: { file: segment.file, offset: segment.size }, created: true };
}

function checkedHeader(segment: SegmentName, bytes: Buffer): SegmentHeader {
  const header = decodeSegmentHeader(bytes);
  if (header === undefined) throw new CorruptFileError(segment.file, 0, 'the segment header is damaged');
  if (header.version > walFormatVersion) {
    throw new WrongDataDirError(
      `${segment.file} has format version ${header.version}, but this program supports only up to ${walFormatVersion}. ` +
        'It was written by a newer version: start the member with that version.',
    );
  }
  if (header.sequence !== segment.sequence || header.firstIndex !== segment.firstIndex) {
    throw new CorruptFileError(segment.file, 0, `the segment was renamed: its header has sequence ${header.sequence}`);
  }
  return header;
}

/** Reads all segments. Repairs a torn write at the end, but only if the rest is a usable log. */
async function readWal(options: OpenWalOptions, disk: Disk, names: SegmentName[]): Promise<OpenedWal> {
  const oldest = names[0]!;
  const replay = new WalReplay(options.metadata, oldest.firstIndex);
  const segments: Segment[] = [];
  const read = async (name: SegmentName, isLast: boolean) => {
    const { file } = name;
    const expected = oldest.sequence + segments.length;
    if (name.sequence !== expected) {
      throw new CorruptFileError(file, 0, `the segment before it, number ${expected}, is missing`);
    }
    const bytes = await withDiskError('read', file, () => disk.readFile(file));
    const { salt } = checkedHeader(name, bytes);
    let unsyncedFrom = 0;
    const { end, fault } = scanSegment(file, bytes, salt, isLast, (record) => {
      ({ unsyncedFrom } = record);
      return replay.take(record, file);
    });
    segments.push({ ...name, size: end });
    const unsynced = bytes.subarray(unsyncedFrom, end);
    return { end: { file, offset: end }, salt, fault, unsynced, droppedBytes: bytes.length - end };
  };
  for (const name of names.slice(0, -1)) await read(name, false);
  const { end, salt, fault, unsynced, droppedBytes } = await read(names.at(-1)!, true);
  const state = replay.finish(oldest.file);
  checkHasApplied(end, state.lastIndex, options.applied ?? 0);
  if (droppedBytes > 0) await truncateTail(disk, end.file, end.offset);
  if (fault !== undefined) {
    options.log.warn(
      { ...end, droppedBytes },
      `repaired the log: ${faultText[fault]} at the end of the log, probably after a crash; removed that part`,
    );
  }
  return { wal: await reopen(options, disk, segments, state, salt, unsynced), state, end, created: false };
}

const truncateTail = (disk: Disk, file: string, size: number): Promise<void> =>
  withDiskError('truncation', file, async () => {
    const handle = await disk.open(file, 'r+');
    try {
      await handle.truncate(size);
      await handle.sync();
    } finally {
      await handle.close();
    }
  });

async function reopen(
  options: OpenWalOptions,
  disk: Disk,
  segments: Segment[],
  { mark, hardState, lastIndex }: WalState,
  salt: number,
  unsynced: Buffer,
): Promise<Wal> {
  const { file, size } = segments.at(-1)!;
  const handle = await withDiskError('opening', file, () => disk.open(file, 'r+'));
  if (options.fsync) {
    await makeDurable(disk, options.dir, file, handle, unsynced, size).catch(async (error: unknown) => {
      await handle.close().catch(() => {});
      throw error;
    });
  }
  const head = { metadata: options.metadata, mark, hardState, lastIndex };
  return new Wal(writerOptions(options), head, segments, { handle, salt });
}

/**
 * Makes the log durable before we rely on it, because after a crash parts may exist only in the page cache. Syncing is
 * not enough: after a failed fsync, the kernel considers the pages clean and never writes them. So we first rewrite
 * `unsynced`, the tail that is not known to be synced. We sync the directory too, for a newly created segment.
 */
async function makeDurable(
  disk: Disk,
  dir: string,
  file: string,
  handle: DiskFile,
  unsynced: Buffer,
  size: number,
): Promise<void> {
  await withDiskError('fsync', file, async () => {
    for (let at = 0; at < unsynced.length;) {
      at += await handle.write(unsynced.subarray(at), size - unsynced.length + at);
    }
    await handle.sync();
  });
  await syncDir(disk, dir);
}
