import type { Clock } from '../../../base/clock.ts';
import { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import type { Random } from '../../../base/random.ts';
import { totalBytes } from '../../core/entry.ts';
import type { Entry, HardState, LogIndex } from '../../core/types.ts';
import { DiskError, withDiskError } from '../disk/disk-error.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';
import type { ReachFaultPoint } from '../fault-point.ts';
import { writeEntries, writeHardState, writeJson, type SnapshotMark, type WalMetadata } from './payload.ts';
import { encodeSegmentHeader, RecordWriter, walFormatVersion } from './record.ts';
import { createDurably, segmentFile, syncDir, type SegmentName } from './segment-files.ts';

export const defaultSegmentBytes = 16 * 1024 * 1024;
/** Queued writes are batched up to about this size, so that the first caller in a batch does not wait long. */
const groupBytesMax = 16 * 1024 * 1024;
/**
 * A write that extends a file must also sync the file system's journal, so it takes twice as long. A small write that
 * extends the file therefore preallocates this many zero bytes, which later writes overwrite. Large writes preallocate
 * nothing, because that would double the bytes written.
 */
const spareBytesMax = 256 * 1024;
const smallWriteBytesMax = 16 * 1024;

/** The parts of Raft's Ready that must become durable. They are written in the order of these fields. */
export interface WalWrite {
  readonly mark?: SnapshotMark;
  readonly entries: readonly Entry[];
  readonly hardState?: HardState;
}

interface Queued {
  /** the approximate size of the records */
  readonly size: number;
  readonly sync: boolean;
  readonly write: WalWrite;
  readonly done: () => void;
}

export interface Segment extends SegmentName {
  /** the end of its records */
  size: number;
}

/** The state that each new segment repeats at its start, so that older segments can be deleted. */
export interface WalHead {
  readonly metadata: WalMetadata;
  mark: SnapshotMark;
  hardState: HardState;
  lastIndex: LogIndex;
}

export interface WalOptions {
  readonly dir: string;
  readonly segmentBytes: number;
  readonly fsync: boolean;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * For tests and fault injection. Awaited before each write and sync. An error that it throws counts as a disk error.
   */
  readonly diskFault?: DiskFault;
  readonly faultPoint?: ReachFaultPoint;
}

export type DiskFault = (operation: 'write' | 'fdatasync', file: string) => Promise<void> | undefined;

/**
 * Writes the log. Records that arrive during a write or sync are batched into the next write, and share one sync. After
 * a failed write or sync, the WAL acknowledges nothing more, and `failed` reports the error.
 */
export class Wal {
  readonly failed: Promise<DiskError>;
  readonly #options: WalOptions;
  readonly #head: WalHead;
  readonly #segments: Segment[];
  readonly #records = new RecordWriter();
  #handle: DiskFile;
  #salt: number;
  /** the last of `#segments` */
  #current: Segment;
  /**
   * the end of the preallocated zeros after the records; never beyond `segmentBytes`, so a full segment has no zeros
   */
  #spareTo = 0;
  /** the first unsynced offset of the current segment */
  #unsyncedFrom: number;
  #queue: Queued[] = [];
  #running: Promise<void> | undefined;
  #ended = false;
  #fail: (error: DiskError) => void = () => {};
  readonly #syncDurations = new DurationHistogram();
  #syncLastMs = 0;
  #syncMaxMs = 0;
  #syncs = 0;
  #groupStartedMs: number | undefined;

  constructor(options: WalOptions, head: WalHead, segments: Segment[], tail: { handle: DiskFile; salt: number }) {
    this.#options = options;
    this.#head = head;
    this.#segments = segments;
    this.#handle = tail.handle;
    this.#salt = tail.salt;
    this.#current = segments.at(-1)!;
    this.#unsyncedFrom = this.#current.size;
    this.failed = new Promise((resolve) => (this.#fail = resolve));
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { size }) => sum + size, 0);
  }

  /** the number of writes that have not begun */
  get queued(): number {
    return this.#queue.length;
  }

  get mark(): SnapshotMark {
    return this.#head.mark;
  }

  /** how long the current write and sync has been running; 0 if there is none */
  get busyMs(): number {
    return this.#groupStartedMs === undefined ? 0 : this.#options.clock.monotonicMs() - this.#groupStartedMs;
  }

  get syncDurations(): DurationHistogram {
    return this.#syncDurations;
  }

  get syncStats(): { lastMs: number; maxMs: number; count: number } {
    return { lastMs: this.#syncLastMs, maxMs: this.#syncMaxMs, count: this.#syncs };
  }

  /** Calls `done`, in order, once this write and all earlier ones have finished. With `sync`, it waits for fsync. */
  append(write: WalWrite, sync: boolean, done: () => void): void {
    if (this.#ended) return;
    const isEmpty = write.entries.length === 0 && write.hardState === undefined && write.mark === undefined;
    if (isEmpty && this.#running === undefined) {
      done();
      return;
    }
    this.#queue.push({ size: totalBytes(write.entries), sync, write, done });
    this.#running ??= this.#run();
  }

  /**
   * Deletes the segments that have no entries above `index`. The caller must first sync a snapshot mark that moves the
   * log's start to `index`.
   */
  async releaseTo(index: LogIndex): Promise<void> {
    let removed = false;
    while (this.#segments.length > 1 && this.#segments[1]!.firstIndex <= index + 1) {
      const { file } = this.#segments.shift()!;
      await withDiskError('removal', file, () => this.#options.disk.unlink(file));
      removed = true;
    }
    if (removed && this.#options.fsync) await syncDir(this.#options.disk, this.#options.dir);
    if (removed) await this.#options.faultPoint?.('raftAfterWALRelease');
  }

  /** Finishes all queued writes, and truncates the preallocated zeros. */
  async close(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
    const hasSpare = !this.#ended && this.#spareTo > this.#current.size;
    this.#ended = true;
    if (hasSpare) await this.#handle.truncate(this.#current.size).catch(() => {});
    await this.#handle.close().catch(() => {});
  }

  /** Simulates a crash: queued writes are lost, and nothing more is acknowledged. */
  async abandon(): Promise<void> {
    this.#ended = true;
    this.#queue = [];
    while (this.#running !== undefined) await this.#running;
    await this.#handle.close().catch(() => {});
  }

  async #run(): Promise<void> {
    const { clock, faultPoint, segmentBytes } = this.#options;
    try {
      while (this.#queue.length > 0) {
        const group = this.#takeGroup();
        const sync = group.some((queued) => queued.sync);
        this.#groupStartedMs = clock.monotonicMs();
        if (faultPoint !== undefined) await faultPoint('raftBeforeSave');
        const syncedWrite = sync ? this.#syncedWrite() : undefined;
        await this.#write(group, syncedWrite);
        if (syncedWrite !== undefined) this.#synced(this.#groupStartedMs);
        else if (sync) await this.#sync();
        if (faultPoint !== undefined) await faultPoint('raftAfterSave');
        for (const { write } of group) this.#remember(write);
        for (const { done } of group) if (!this.#ended) done();
        if (this.#current.size >= segmentBytes && !this.#ended) await this.#roll();
        this.#groupStartedMs = undefined;
      }
    } catch (error) {
      this.#ended = true;
      this.#queue = [];
      this.#fail(error instanceof DiskError ? error : new DiskError('write', this.#current.file, error));
    } finally {
      this.#running = undefined;
    }
  }

  #takeGroup(): Queued[] {
    let count = 0;
    for (let size = 0; count < this.#queue.length && (count === 0 || size < groupBytesMax); count++) {
      size += this.#queue[count]!.size;
    }
    return this.#queue.splice(0, count);
  }

  /**
   * Returns the function that writes and syncs in one call. Returns undefined if earlier data is not synced yet, or if
   * faults are injected, because a fault must be able to occur between the write and the sync.
   */
  #syncedWrite(): DiskFile['writeSynced'] {
    const { fsync, diskFault, faultPoint } = this.#options;
    const canCombine =
      fsync && diskFault === undefined && faultPoint === undefined && this.#unsyncedFrom === this.#current.size;
    return canCombine ? this.#handle.writeSynced : undefined;
  }

  async #write(group: readonly Queued[], syncedWrite: DiskFile['writeSynced']): Promise<void> {
    const { diskFault, segmentBytes } = this.#options;
    const records = this.#records;
    records.begin(this.#salt, this.#unsyncedFrom);
    for (const { write } of group) writeRecords(records, write);
    const start = this.#current.size;
    const end = start + records.length;
    const addsSpare = end > this.#spareTo && records.length <= smallWriteBytesMax;
    const spareBytes = addsSpare ? Math.max(0, Math.min(spareBytesMax, segmentBytes >> 2, segmentBytes - end)) : 0;
    const bytes = records.finish(spareBytes);
    for (let at = start; at < end;) {
      if (diskFault !== undefined) await diskFault('write', this.#current.file);
      const rest = at === start ? bytes : bytes.subarray(at - start);
      at += await (syncedWrite?.(rest, at) ?? this.#handle.write(rest, at));
      this.#spareTo = Math.max(this.#spareTo, at);
    }
    this.#current.size = end;
  }

  async #sync(): Promise<void> {
    const startedMs = this.#options.clock.monotonicMs();
    if (this.#options.fsync) {
      try {
        await this.#options.diskFault?.('fdatasync', this.#current.file);
        await this.#options.faultPoint?.('walBeforeSync');
        await this.#handle.datasync();
        await this.#options.faultPoint?.('walAfterSync');
      } catch (error) {
        throw new DiskError('fdatasync', this.#current.file, error);
      }
    }
    this.#synced(startedMs);
  }

  #synced(startedMs: number): void {
    if (this.#options.fsync) {
      this.#syncLastMs = this.#options.clock.monotonicMs() - startedMs;
      this.#syncMaxMs = Math.max(this.#syncMaxMs, this.#syncLastMs);
      this.#syncDurations.observe(this.#syncLastMs);
    }
    this.#syncs++;
    this.#unsyncedFrom = this.#current.size;
  }

  #remember({ mark, entries, hardState }: WalWrite): void {
    if (mark !== undefined) {
      this.#head.mark = mark;
      if (mark.kind === 'reset') this.#head.lastIndex = mark.index;
    }
    if (hardState !== undefined) this.#head.hardState = hardState;
    const last = entries.at(-1);
    if (last !== undefined) this.#head.lastIndex = last.index;
  }

  async #roll(): Promise<void> {
    if (this.#unsyncedFrom < this.#current.size) await this.#sync();
    const { segment, handle, salt } = await createSegment(this.#options, this.#head, this.#current.sequence + 1);
    await this.#handle.close();
    this.#segments.push(segment);
    this.#handle = handle;
    this.#salt = salt;
    this.#current = segment;
    this.#spareTo = 0;
    this.#unsyncedFrom = segment.size;
  }
}

function writeRecords(out: RecordWriter, { mark, entries, hardState }: WalWrite): void {
  if (mark !== undefined) writeJson(out, 'mark', mark);
  writeEntries(out, entries);
  if (hardState !== undefined) writeHardState(out, hardState);
}

/**
 * Creates a segment under a temporary name, and renames it when it is complete (header, metadata, mark, hard state) and
 * durable.
 */
export async function createSegment(options: WalOptions, head: WalHead, sequence: number) {
  const salt = options.random.below(2 ** 32);
  const firstIndex = head.lastIndex + 1;
  const file = segmentFile(options.dir, sequence, firstIndex);
  const header = encodeSegmentHeader({ version: walFormatVersion, salt, sequence, firstIndex });
  const records = new RecordWriter();
  records.begin(salt, header.length);
  writeJson(records, 'metadata', head.metadata);
  writeRecords(records, { mark: head.mark, entries: [], hardState: head.hardState });
  const content = Buffer.concat([header, records.finish()]);
  const handle = await createDurably(options.disk, options.dir, file, content, options.fsync);
  return { segment: { file, sequence, firstIndex, size: content.length }, handle, salt };
}
