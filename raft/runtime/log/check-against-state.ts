import { join } from 'node:path';
import type { LogIndex } from '../../core/types.ts';
import { CorruptFileError } from '../disk/disk-error.ts';
import type { SnapshotMark } from '../wal/payload.ts';
import type { SnapshotStore } from './snapshot-store.ts';

/** Where a log begins and ends. */
export interface LogExtent {
  readonly mark: SnapshotMark;
  readonly lastIndex: LogIndex;
  /** the size of the log's files */
  readonly bytes: number;
}

/** Throws CorruptFileError unless a state machine with the entries up to `applied` can continue with this log. */
export async function checkAgainstState(
  dataDir: string,
  { mark, lastIndex, bytes }: LogExtent,
  applied: LogIndex,
  snapshots: SnapshotStore,
): Promise<void> {
  if (applied > lastIndex) {
    throw new CorruptFileError(
      join(dataDir, 'wal'),
      bytes,
      `the log ends at entry ${lastIndex}, but the state machine has applied ${applied}: the log was truncated or lost`,
    );
  }
  if (applied < mark.index && mark.kind !== 'boot' && !(await snapshots.indexes()).includes(mark.index)) {
    throw new CorruptFileError(
      dataDir,
      0,
      `the state machine holds entries up to ${applied}, but the log begins after ${mark.index} and there is no ` +
        `snapshot file ${snapshots.file(mark.index)}: the state was lost or replaced by an older copy`,
    );
  }
}
