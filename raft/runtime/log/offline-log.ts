import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isMissing } from '../../../base/files/is-missing.ts';
import type { Log } from '../../../base/log.ts';
import { changeConfiguration } from '../../core/conf-change.ts';
import { decodeConfChange } from '../../core/conf-change-codec.ts';
import { configurationOf, confStateOf } from '../../core/configuration.ts';
import { emptyConfState } from '../../core/memory-storage.ts';
import type { ConfState, Entry, HardState, LogIndex, Term } from '../../core/types.ts';
import { systemDisk, type Disk } from '../disk/disk.ts';
import { checkHasApplied, openWal, type LogEnd } from '../wal/open-wal.ts';
import type { WalMetadata } from '../wal/payload.ts';
import { listSegments } from '../wal/segment-files.ts';
import type { WalWrite } from '../wal/wal.ts';
import { type LogExtent, checkAgainstState } from './check-against-state.ts';
import { bootAt } from './recover.ts';
import { SnapshotStore } from './snapshot-store.ts';

/** The log of a stopped member. */
export interface OfflineLog extends LogExtent {
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
  readonly lastTerm: Term;
  readonly end: LogEnd;
  /** the configuration at the end of the log, committed or not */
  readonly confState: ConfState;
  /** the time of the last write to the newest segment, in milliseconds since 1970 */
  readonly writtenAtMs: number;
}

const logDir = (dataDir: string): string => join(dataDir, 'wal');
const nothing = (): Promise<void> => Promise.resolve();

/** Reads the real files, and only pretends to write, truncate and delete. */
export const readOnlyDisk: Disk = {
  ...systemDisk,
  async open(file) {
    const handle = await systemDisk.open(file, 'r');
    return {
      read: (...of) => handle.read(...of),
      close: () => handle.close(),
      // writes must appear to succeed, because even opening a log writes: it rewrites the tail to make it durable
      write: (bytes) => Promise.resolve(bytes.length),
      appendFile: nothing,
      truncate: nothing,
      datasync: nothing,
      sync: nothing,
    };
  },
  mkdir: nothing,
  unlink: nothing,
  rename: nothing,
  syncDir: nothing,
};

/** The configuration once all entries up to `last` are applied. */
export function confStateAt(
  { mark, entries }: Pick<OfflineLog, 'mark' | 'entries'>,
  last: LogIndex = Infinity,
): ConfState {
  let configuration = configurationOf(mark.confState);
  for (const { type, index, data } of entries) {
    if (type === 'conf-change' && index > mark.index && index <= last) {
      configuration = changeConfiguration(configuration, decodeConfChange(data));
    }
  }
  return confStateOf(configuration);
}

function options(dataDir: string, metadata: WalMetadata, log: Log, disk: Disk): Parameters<typeof openWal>[0] {
  return { dir: logDir(dataDir), metadata, initial: bootAt(0, emptyConfState), fsync: true, disk, log };
}

export class MissingLogError extends Error {
  override name = 'MissingLogError';
}

async function lastWritten(dataDir: string): Promise<number> {
  const segments = isMissing(logDir(dataDir)) ? [] : await listSegments(readOnlyDisk, logDir(dataDir));
  const newest = segments.at(-1);
  if (newest === undefined) throw new MissingLogError(`there is no log in ${logDir(dataDir)}`);
  return (await stat(newest.file)).mtimeMs;
}

/**
 * Reads the log in `dataDir` without changing it. Throws CorruptFileError or WrongDataDirError for an unusable log, and
 * MissingLogError if there is no log.
 */
export async function readOfflineLog(dataDir: string, metadata: WalMetadata, log: Log): Promise<OfflineLog> {
  const writtenAtMs = await lastWritten(dataDir);
  const { wal, state, end } = await openWal(options(dataDir, metadata, log, readOnlyDisk));
  await wal.abandon();
  const lastTerm = (state.entries.at(-1) ?? state.mark.logStart).term;
  return { ...state, end, lastTerm, confState: confStateAt(state), writtenAtMs };
}

/** Throws CorruptFileError if a member that has applied the entries up to `applied` would refuse to start. */
export async function checkOfflineLog(
  dataDir: string,
  offline: OfflineLog,
  applied: LogIndex,
  log: Log,
): Promise<void> {
  checkHasApplied(offline.end, offline.lastIndex, applied);
  // a missing `snap` folder counts as empty, because a starting member would create it
  const disk = isMissing(join(dataDir, 'snap'))
    ? { ...readOnlyDisk, readdir: () => Promise.resolve([]) }
    : readOnlyDisk;
  await checkAgainstState(dataDir, offline, applied, await SnapshotStore.open(join(dataDir, 'snap'), true, log, disk));
}

/** Appends to the log; the write is durable when it resolves. The caller must have locked the directory. */
export async function appendToOfflineLog(
  dataDir: string,
  metadata: WalMetadata,
  write: WalWrite,
  log: Log,
): Promise<void> {
  const { wal } = await openWal(options(dataDir, metadata, log, systemDisk));
  try {
    await Promise.race([
      new Promise<void>((resolve) => wal.append(write, true, resolve)),
      wal.failed.then((error) => {
        throw error;
      }),
    ]);
  } finally {
    await wal.close();
  }
}
