import { join } from 'node:path';
import type { Log } from '../../../base/log.ts';
import { decodeConfChange } from '../../core/conf-change-codec.ts';
import { emptyConfState } from '../../core/memory-storage.ts';
import type { ConfChange, ConfState, HardState, LogIndex } from '../../core/types.ts';
import { checkAgainstState } from './check-against-state.ts';
import { SnapshotStore } from './snapshot-store.ts';
import type { RaftNodeOptions } from '../types.ts';
import { openWal } from '../wal/open-wal.ts';
import type { SnapshotMark } from '../wal/payload.ts';
import type { WalState } from '../wal/replay.ts';
import type { RaftPlatform } from '../platform.ts';
import type { Wal, WalOptions } from '../wal/wal.ts';

/** The state from which a member starts. */
export interface Recovered {
  readonly wal: Wal;
  readonly state: WalState;
  readonly snapshots: SnapshotStore;
  /** the state machine has applied entries up to here */
  readonly applied: LogIndex;
  /** configuration changes after the snapshot mark that the state machine has applied, but the Raft core has not */
  readonly appliedChanges: readonly { index: LogIndex; change: ConfChange }[];
}

/** Returns the initial state of a new log. A joining member's log is empty until the leader sends a snapshot. */
function initialLog(options: RaftNodeOptions): { mark: SnapshotMark; hardState: HardState } {
  if (options.initialState === 'existing') return bootAt(0, emptyConfState);
  // The log starts at index 2, as if entry 1 had been compacted. This forces the leader to send a snapshot to any
  // member that joins later, which is necessary because only a snapshot contains the initial configuration.
  return bootAt(1, { ...emptyConfState, voters: options.initialMembers.map(({ id }) => id).sort() });
}

/** The state of a log whose entries begin after index `at`. */
export function bootAt(at: 0 | 1, confState: ConfState): { mark: SnapshotMark; hardState: HardState } {
  const mark: SnapshotMark = { kind: 'boot', index: at, term: at, confState, logStart: { index: at, term: at } };
  return { mark, hardState: { term: at, vote: '', commit: at } };
}

/**
 * Opens the log and the snapshots. Restores the state machine from a snapshot file if its durable state is older than
 * the log's last snapshot mark. Entries that the state machine still lacks are applied later, from the log.
 */
export async function recover(
  options: RaftNodeOptions,
  platform: Pick<RaftPlatform, 'clock' | 'random' | 'disk'>,
  log: Log,
  faults: Pick<WalOptions, 'diskFault' | 'faultPoint'> & { segmentBytes?: number } = {},
): Promise<Recovered> {
  const fsync = options.unsafeNoFsync !== true;
  const metadata = { nodeId: options.id, clusterId: options.clusterId };
  const dir = join(options.dataDir, 'wal');
  const { wal, state, created } = await openWal({
    dir,
    metadata,
    initial: initialLog(options),
    applied: options.stateMachine.durableIndex,
    hasRun: (await platform.disk.readdir(options.dataDir)).includes('snap'), // created only after the log
    fsync,
    diskFault: faults.diskFault,
    faultPoint: faults.faultPoint,
    segmentBytes: faults.segmentBytes,
    log,
    ...platform,
  });
  try {
    const snapshots = await SnapshotStore.open(join(options.dataDir, 'snap'), fsync, log, platform.disk);
    await checkAgainstState(options.dataDir, state, options.stateMachine.durableIndex, snapshots);
    const applied = await restoreStateMachine(options, state, snapshots, log);
    await snapshots.prune(options.stateMachine.durableIndex);
    const { mark, lastIndex, hardState } = state;
    const fields = { created, logStart: mark.logStart.index, lastIndex, applied, commit: hardState.commit };
    log.info(fields, created ? 'created a new log' : 'read the log');
    return { wal, state, snapshots, applied, appliedChanges: changesBetween(state, applied) };
  } catch (error) {
    await wal.abandon();
    throw error;
  }
}

async function restoreStateMachine(
  { stateMachine }: RaftNodeOptions,
  { mark }: WalState,
  snapshots: SnapshotStore,
  log: Log,
): Promise<LogIndex> {
  const durable = stateMachine.durableIndex;
  if (durable >= mark.index) return durable;
  if (mark.kind === 'boot') return mark.index;
  log.info({ index: mark.index, durable }, 'restoring the state machine from the snapshot file');
  const { meta, chunks } = await snapshots.load(mark.index);
  await stateMachine.restore(meta, chunks);
  return mark.index;
}

function changesBetween({ mark, entries }: WalState, applied: LogIndex): Recovered['appliedChanges'] {
  return entries
    .filter((entry) => entry.type === 'conf-change' && entry.index > mark.index && entry.index <= applied)
    .map((entry) => ({ index: entry.index, change: decodeConfChange(entry.data) }));
}
