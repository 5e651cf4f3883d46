import type { LogIndex } from '../../core/types.ts';
import { CorruptFileError } from '../disk/disk-error.ts';
import type { SnapshotMark } from '../wal/payload.ts';
import type { SnapshotStore } from './snapshot-store.ts';

/** Where a log begins and ends. */
export interface LogExtent {
  readonly mark: SnapshotMark;
  readonly lastIndex: LogIndex;
}

/** True if the log continues from a snapshot that a state machine at `appliedIndex` has not restored yet. */
export const isBehindSnapshot = ({ mark }: LogExtent, appliedIndex: number): boolean =>
  appliedIndex < mark.index && mark.kind !== 'boot';

/** Throws CorruptFileError if the log begins after entry `applied`, and no snapshot file fills the gap. */
export async function checkAgainstState(
  dataDir: string,
  log: LogExtent,
  applied: LogIndex,
  snapshots: SnapshotStore,
): Promise<void> {
  const { mark } = log;
  if (isBehindSnapshot(log, applied) && !(await snapshots.indexes()).includes(mark.index)) {
    throw new CorruptFileError(
      dataDir,
      0,
      `the state machine holds entries up to ${applied}, but the log begins after ${mark.index} and there is no ` +
        `snapshot file ${snapshots.file(mark.index)}: the state was lost or replaced by an older copy`,
    );
  }
}
