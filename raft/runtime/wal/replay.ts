import type { Entry, HardState, LogIndex } from '../../core/types.ts';
import { CorruptFileError, WrongDataDirError } from '../disk/disk-error.ts';
import { decodeEntries, decodeHardState, decodeJson, type SnapshotMark, type WalMetadata } from './payload.ts';
import { recordType, type ReadRecord } from './record.ts';

/** The state of a log after reading all its records. */
export interface WalState {
  readonly mark: SnapshotMark;
  readonly hardState: HardState;
  /** entries after `mark.logStart`, without gaps */
  readonly entries: readonly Entry[];
  readonly lastIndex: LogIndex;
}

/**
 * Rebuilds the log from its records. Each entry truncates the log at its index and is appended. Example (index@term):
 *
 *     records            entries 1..4@1   snapshot mark with logStart 2   entries 4..5@2
 *     result             3@1 4@2 5@2, after logStart 2
 */
export class WalReplay {
  readonly #expected: WalMetadata;
  #mark: SnapshotMark | undefined;
  #hardState: HardState = { term: 0, vote: '', commit: 0 };
  #entries: Entry[] = [];
  /** the index before #entries[0] */
  #base: LogIndex;

  /**
   * `firstIndex` is the first index of the oldest segment. Earlier entries must have been compacted; `finish` checks
   * that against the last snapshot mark
   */
  constructor(expected: WalMetadata, firstIndex: LogIndex) {
    this.#expected = expected;
    this.#base = firstIndex - 1;
  }

  /** Returns a description of what is malformed; undefined if the record is fine. Throws WrongDataDirError. */
  take(record: ReadRecord, file: string): string | undefined {
    switch (record.type) {
      case recordType.metadata:
        return this.#takeMetadata(decodeJson(record.payload) as WalMetadata | undefined, file);
      case recordType.mark:
        return this.#takeMark(decodeJson(record.payload) as SnapshotMark | undefined);
      case recordType.hardState:
        return this.#takeHardState(decodeHardState(record.payload));
      case recordType.entries:
        return this.#takeEntries(decodeEntries(record.payload));
      default:
        return `a record of the unknown type ${record.type}`;
    }
  }

  #takeMetadata(metadata: WalMetadata | undefined, file: string): string | undefined {
    if (metadata === undefined) return 'malformed metadata';
    const { clusterId, nodeId } = this.#expected;
    if (metadata.clusterId !== clusterId) {
      throw new WrongDataDirError(
        `${file} belongs to cluster ${metadata.clusterId}, but this member belongs to cluster ${clusterId}. ` +
          'Specify the data directory of this cluster, or an empty one for a new member. The same holds for --wal-dir.',
      );
    }
    if (metadata.nodeId !== nodeId) {
      throw new WrongDataDirError(
        `${file} belongs to member ${metadata.nodeId}, but this member is ${nodeId}. ` +
          'Two members must not share a data directory: specify the directory of this member. The same holds for --wal-dir.',
      );
    }
    return undefined;
  }

  #takeMark(mark: SnapshotMark | undefined): string | undefined {
    if (mark === undefined) return 'a malformed snapshot mark';
    // Each new segment repeats the current snapshot mark. Ignore such a repeat: applying a `reset` mark again would
    // discard the entries written after it.
    if (this.#mark?.kind === mark.kind && this.#mark.index === mark.index) return undefined;
    this.#mark = mark;
    if (mark.kind === 'reset') {
      this.#entries = [];
      this.#base = Math.max(this.#base, mark.index);
    } else if (mark.logStart.index > this.#base) {
      this.#entries = this.#entries.slice(mark.logStart.index - this.#base);
      this.#base = mark.logStart.index;
    }
    return undefined;
  }

  #takeHardState(state: HardState | undefined): string | undefined {
    if (state === undefined) return 'a malformed hard state';
    this.#hardState = state;
    return undefined;
  }

  #takeEntries(entries: readonly Entry[] | undefined): string | undefined {
    if (entries === undefined) return 'malformed entries';
    for (const entry of entries) {
      if (entry.index <= this.#base) {
        this.#entries.length = 0;
        continue;
      }
      const position = entry.index - this.#base - 1;
      if (position > this.#entries.length) {
        return `entry ${entry.index} leaves a gap after entry ${this.#base + this.#entries.length}`;
      }
      this.#entries.length = position;
      this.#entries.push(entry);
    }
    return undefined;
  }

  finish(oldestFile: string): WalState {
    const mark = this.#mark;
    if (mark === undefined) throw new CorruptFileError(oldestFile, 0, 'the log has no snapshot mark');
    if (mark.logStart.index < this.#base) {
      const what = `the log should start after entry ${mark.logStart.index}: an older segment is missing`;
      throw new CorruptFileError(oldestFile, 0, what);
    }
    const lastIndex = this.#entries.at(-1)?.index ?? mark.logStart.index;
    return { mark, hardState: this.#hardState, entries: this.#entries, lastIndex };
  }
}
