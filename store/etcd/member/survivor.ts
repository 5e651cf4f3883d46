import { join } from 'node:path';
import { isMissing } from '../../../base/files/is-missing.ts';
import type { Log } from '../../../base/log.ts';
import type { ConfState } from '../../../raft/core/types.ts';
import { readLocked } from '../../../raft/runtime/disk/data-dir-lock.ts';
import {
  MissingLogError,
  type OfflineLog,
  checkOfflineLog,
  confStateAt,
  readOfflineLog,
} from '../../../raft/runtime/log/offline-log.ts';
import { checkLogOwner } from '../../../raft/runtime/disk/raft-dir-lock.ts';
import { isBehindSnapshot } from '../../../raft/runtime/log/check-against-state.ts';
import { readStoreCopy } from '../../backend/store-copy.ts';
import { alarmKind, alarmsOf } from '../state-machine/alarms.ts';
import { idToHex } from '../options/member-ids.ts';
import type { Identity } from '../state-machine/identity.ts';
import { checkDataVersion } from '../state-machine/data-version.ts';
import { identityKey, removedKey, readJson } from '../state-machine/records.ts';
import { type StoreState, loadState } from '../state-machine/store-state.ts';
import type { MemberRecord } from '../options/member-record.ts';
import { explainForeignLog } from '../peers/member-identity.ts';
import { noSink, applyEntry } from '../state-machine/apply-entry.ts';

/** The contents of a stopped member's data directory, from which a cluster without a quorum can be recovered. */
export interface Survivor {
  readonly dataDir: string;
  /** 16 hex digits */
  readonly memberId: string;
  readonly clusterId: string;
  readonly identity: Identity;
  readonly log: OfflineLog;
  /** the last entry that the member knows to be committed; at most `log.lastIndex` */
  readonly commit: number;
  /** the store's revision after applying the log up to `commit`; `lastRevision` is the one after the whole log */
  readonly commitRevision: number;
  readonly lastRevision: number;
  /** the Raft membership at the end of the log */
  readonly confState: ConfState;
  /** the Raft membership at `commit`, with which the member would start */
  readonly commitConfState: ConfState;
  readonly members: ReadonlyMap<string, MemberRecord>;
  /** ids of former members */
  readonly removed: ReadonlySet<string>;
  /**
   * true if a peer said that this member was removed, but its own log has no such entry. That peer may be an outdated
   * member that was started with --force-new-cluster by mistake, so this data may still be the newest
   */
  readonly isRejected: boolean;
  /** the ids of the members that the alarm CORRUPT names */
  readonly differing: readonly string[];
}

const raftDir = (dataDir: string): string => join(dataDir, 'raft');
const storeDir = (dataDir: string): string => join(dataDir, 'store');

/** False only if a member's store or log is missing from the directory. Unreadable data may still be there. */
export const holdsMember = (dataDir: string): boolean => !isMissing(storeDir(dataDir)) && !isMissing(raftDir(dataDir));

export const holdsOnlyStore = (dataDir: string): boolean => !isMissing(storeDir(dataDir)) && !holdsMember(dataDir);

/** The directory is readable, but holds no current member of a cluster. */
class NoMemberError extends Error {
  override name = 'NoMemberError';
}

export const removalText = (memberId: string): string => `member ${memberId} was removed from its cluster`;

/** True if an error of `readSurvivor` proves that the directory lacks the data of a current member. */
export const lacksMemberData = (error: unknown): boolean =>
  error instanceof NoMemberError || error instanceof MissingLogError;

function readStore(dataDir: string): Promise<{ identity: Identity; state: StoreState; isRejected: boolean }> {
  return readStoreCopy(storeDir(dataDir), async (backend) => {
    const identity = await readJson<Identity>(backend, identityKey);
    if (identity === undefined)
      throw new NoMemberError(`${storeDir(dataDir)} has no member ID: no member ever ran on it`);
    const isRejected = (await backend.get(removedKey)) !== undefined;
    return { identity, state: await loadState(backend, noSink), isRejected };
  });
}

/** Reads a key from a stopped member's store, which may lack the last entries of its log. */
export async function readStoredKey(
  dataDir: string,
  key: Uint8Array,
): Promise<{ value?: Uint8Array; revision: number }> {
  const { mvcc } = (await readStore(dataDir)).state;
  const [found] = mvcc.range({ key }).kvs;
  return { value: found?.value, revision: mvcc.revision };
}

/** Like `readSurvivor`, for a caller that has locked the directory. */
export async function readLockedSurvivor(dataDir: string, log: Log): Promise<Survivor> {
  checkDataVersion(dataDir);
  const { identity, state, isRejected } = await readStore(dataDir);
  const { memberId, clusterId } = identity;
  const offline = await readOfflineLog(raftDir(dataDir), { nodeId: memberId, clusterId }, log).catch((error: unknown) =>
    explainForeignLog(error, state, dataDir),
  );
  await checkOfflineLog(raftDir(dataDir), offline, state.appliedIndex, log);
  const { mark, entries, hardState, lastIndex, confState } = offline;
  if (isBehindSnapshot(offline, state.appliedIndex)) {
    const where = `the store holds entries up to ${state.appliedIndex}, the log begins after ${mark.index}`;
    throw new Error(
      `${dataDir} was stopped while it restored a snapshot (${where}): start it once, or use another member`,
    );
  }
  const commit = Math.min(Math.max(hardState.commit, state.appliedIndex), lastIndex);
  for (const entry of entries) if (entry.index <= commit) applyEntry(state, entry);
  const commitRevision = state.mvcc.revision;
  for (const entry of entries) applyEntry(state, entry);
  if (isRejected && !state.members.has(memberId)) throw new NoMemberError(removalText(memberId));
  return {
    dataDir,
    memberId,
    clusterId,
    identity,
    log: offline,
    commit,
    commitRevision,
    lastRevision: state.mvcc.revision,
    confState,
    commitConfState: confStateAt(offline, commit),
    members: state.members,
    removed: state.removed,
    isRejected,
    differing: alarmsOf(state, alarmKind.corrupt).map(({ memberID }) => idToHex(memberID)),
  };
}

/**
 * Reads all data of a stopped member without changing it. Rejects if the directory is damaged, unreadable or in use,
 * or holds no member.
 */
export async function readSurvivor(dataDir: string, log: Log): Promise<Survivor> {
  if (!holdsMember(dataDir)) throw new NoMemberError(`${dataDir} does not contain the data of a member`);
  checkLogOwner(raftDir(dataDir));
  return readLocked(raftDir(dataDir), () => readLockedSurvivor(dataDir, log));
}

/**
 * Returns the survivor whose last entry has the highest term; the longer log wins a tie.
 * Its log has every entry that any survivor knows to be committed.
 */
export function bestSurvivor(survivors: readonly Survivor[]): Survivor | undefined {
  return [...survivors].sort(
    (a, b) => b.log.lastTerm - a.log.lastTerm || b.log.lastIndex - a.log.lastIndex || b.commit - a.commit,
  )[0];
}
