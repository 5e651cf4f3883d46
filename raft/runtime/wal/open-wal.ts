import { dirname } from 'node:path';
import { systemClock, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { systemRandom, type Random } from '../../../base/random.ts';
import type { HardState } from '../../core/types.ts';
import { CorruptFileError, WrongDataDirError, withDiskError } from '../disk/disk-error.ts';
import { systemDisk, type Disk, type DiskFile } from '../disk/disk.ts';
import type { ReachFaultPoint } from '../fault-point.ts';
import type { SnapshotMark, WalMetadata } from './payload.ts';
import { decodeSegmentHeader, walFormatVersion, type SegmentHeader } from './record.ts';
import { WalReplay, type WalState } from './replay.ts';
import { listSegments, syncDir, type SegmentName } from './segment-files.ts';
import { faultText, scanSegment } from './segment-scan.ts';
import { createSegment, defaultSegmentBytes, Wal, type DiskFault, type WalOptions } from './wal.ts';

export interface OpenWalOptions {
  readonly dir: string;
  readonly metadata: WalMetadata;
  /** the initial state, used if a new log is created */
  readonly initial: { readonly mark: SnapshotMark; readonly hardState: HardState };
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

export interface OpenedWal {
  readonly wal: Wal;
  readonly state: WalState;
  readonly created: boolean;
}

/** Opens the log or makes a new one; throws CorruptFileError, WrongDataDirError or DiskError. */
export async function openWal(options: OpenWalOptions): Promise<OpenedWal> {
  const { dir, fsync, disk = systemDisk } = options;
  const segments = await withDiskError('opening', dir, async () => {
    await disk.mkdir(dir);
    return listSegments(disk, dir);
  });
  if (segments.length === 0) {
    if (fsync) await syncDir(disk, dirname(dir));
    return createWal(options);
  }
  return readWal(options, disk, segments);
}

async function createWal(options: OpenWalOptions): Promise<OpenedWal> {
  const { metadata, initial } = options;
  const walOptions = writerOptions(options);
  const head = { metadata, mark: initial.mark, hardState: initial.hardState, lastIndex: initial.mark.index };
  const { segment, handle, salt, size } = await createSegment(walOptions, head, 1);
  const wal = new Wal(walOptions, head, [segment], { handle, salt, size, olderBytes: 0 });
  return { wal, state: { mark: initial.mark, hardState: initial.hardState, entries: [] }, created: true };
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

async function readWal(options: OpenWalOptions, disk: Disk, segments: SegmentName[]): Promise<OpenedWal> {
  const oldest = segments[0]!;
  const replay = new WalReplay(options.metadata, oldest.firstIndex);
  const sizes = new Map<string, number>();
  let salt = 0;
  let size = 0;
  let unsynced: Buffer = Buffer.alloc(0);
  for (const [i, segment] of segments.entries()) {
    const expected = oldest.sequence + i;
    if (segment.sequence !== expected) {
      throw new CorruptFileError(segment.file, 0, `the segment before it, number ${expected}, is missing`);
    }
    const bytes = await withDiskError('read', segment.file, () => disk.readFile(segment.file));
    ({ salt } = checkedHeader(segment, bytes));
    const isLast = i === segments.length - 1;
    let unsyncedFrom = 0;
    const scan = scanSegment(segment.file, bytes, salt, isLast, (record) => {
      ({ unsyncedFrom } = record);
      return replay.take(record, segment.file);
    });
    unsynced = bytes.subarray(unsyncedFrom, scan.end);
    if (scan.end < bytes.length) await truncateTail(disk, segment.file, scan.end);
    if (scan.fault !== undefined) {
      const fields = { file: segment.file, offset: scan.end, droppedBytes: bytes.length - scan.end };
      options.log.warn(
        fields,
        `repaired the log: ${faultText[scan.fault]} at the end of the log, probably after a crash; removed that part`,
      );
    }
    size = scan.end;
    sizes.set(segment.file, size);
  }
  const state = replay.finish(oldest.file);
  const wal = await reopen(options, disk, segments, state, sizes, { salt, size, unsynced });
  return { wal, state, created: false };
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
  segments: SegmentName[],
  state: WalState,
  sizes: ReadonlyMap<string, number>,
  { salt, size, unsynced }: { salt: number; size: number; unsynced: Buffer },
): Promise<Wal> {
  const { file } = segments.at(-1)!;
  const handle = await withDiskError('opening', file, () => disk.open(file, 'r+'));
  if (options.fsync) {
    await makeDurable(disk, options.dir, file, handle, unsynced, size).catch(async (error: unknown) => {
      await handle.close().catch(() => {});
      throw error;
    });
  }
  let olderBytes = -size;
  for (const bytes of sizes.values()) olderBytes += bytes;
  const lastIndex = state.entries.at(-1)?.index ?? state.mark.logStart.index;
  const head = { metadata: options.metadata, mark: state.mark, hardState: state.hardState, lastIndex };
  const wal = new Wal(writerOptions(options), head, segments, { handle, salt, size, olderBytes });
  for (const [name, bytes] of sizes) wal.noteSegmentSize(name, bytes);
  return wal;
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
