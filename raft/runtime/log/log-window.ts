import { totalBytes } from '../../core/entry.ts';
import { MemoryStorage } from '../../core/memory-storage.ts';
import type { Entry, HardState, LogIndex, SnapshotMeta } from '../../core/types.ts';
import type { SnapshotMark } from '../wal/payload.ts';

/**
 * An in-memory copy of the write-ahead log, from which the Raft core reads the durable entries. The state
 * machine can make a snapshot at any time, so followers are offered a snapshot at the last applied entry.
 */
export class LogWindow extends MemoryStorage {
  readonly #offered: () => SnapshotMeta | undefined;
  #bytes = 0;

  constructor(mark: SnapshotMark, hardState: HardState, entries: readonly Entry[], offered: LogWindow['snapshot']) {
    super(mark.confState);
    super.applySnapshot({ ...mark.logStart, confState: mark.confState });
    this.setHardState(hardState);
    this.#offered = offered;
    this.append(entries);
  }

  /** the size of all entries */
  get bytes(): number {
    return this.#bytes;
  }

  override snapshot(): SnapshotMeta | undefined {
    return this.#offered();
  }

  override append(entries: readonly Entry[]): void {
    const first = entries[0]?.index;
    if (first === undefined) return;
    const end = this.lastIndex() + 1;
    if (first < end) this.#bytes -= this.#bytesOf(Math.max(first, this.firstIndex()), end);
    super.append(entries);
    this.#bytes += totalBytes(entries);
  }

  /** Drops entries up to and including `index`. */
  override compact(index: LogIndex): void {
    if (index < this.firstIndex()) return;
    this.#bytes -= this.#bytesOf(this.firstIndex(), index + 1);
    super.compact(index);
  }

  /** Resets the log so that it begins after the snapshot. */
  override applySnapshot(snapshot: SnapshotMeta): void {
    super.applySnapshot(snapshot);
    this.#bytes = this.#bytesOf(this.firstIndex(), this.lastIndex() + 1);
  }

  /** Returns the index up to which to compact so that at most `bytesMax` bytes remain, clamped to [low, high]. */
  cutKeeping(bytesMax: number, low: LogIndex, high: LogIndex): LogIndex {
    let cut = this.lastIndex();
    for (let bytes = 0; cut > low; cut--) {
      bytes += cut >= this.firstIndex() ? this.#bytesOf(cut, cut + 1) : 0;
      if (bytes > bytesMax) break;
    }
    return Math.min(Math.max(cut, low), high);
  }

  #bytesOf(low: LogIndex, high: LogIndex): number {
    return low < high ? totalBytes(this.entries(low, high, Infinity)) : 0;
  }
}
