import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '../../../base/log.ts';
import type { ConfState } from '../../../raft/core/types.ts';
import { type OfflineLog, confStateAt, readOfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import { LevelBackend } from '../../backend/level-backend.ts';
import type { Identity } from '../state-machine/identity.ts';
import { checkDataVersion } from '../state-machine/data-version.ts';
import { identityKey, parseJson, removedKey } from '../state-machine/records.ts';
import { type StoreState, loadState } from '../state-machine/store-state.ts';
import type { MemberRecord } from '../options/member-record.ts';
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
}

const raftDir = (dataDir: string): string => join(dataDir, 'raft');
const storeDir = (dataDir: string): string => join(dataDir, 'store');

/** True if the directory contains a member's data. */
export const holdsMember = (dataDir: string): boolean => existsSync(storeDir(dataDir)) && existsSync(raftDir(dataDir));

async function readStore(dataDir: string): Promise<{ identity: Identity; state: StoreState }> {
  const backend = await LevelBackend.open(storeDir(dataDir));
  try {
    const value = await backend.get(identityKey);
    if (value === undefined) throw new Error(`${storeDir(dataDir)} has no member ID: no member ever ran on it`);
    const identity = parseJson<Identity>(value);
    if ((await backend.get(removedKey)) !== undefined) {
      throw new Error(`member ${identity.memberId} was removed from its cluster`);
    }
    return { identity, state: await loadState(backend, noSink) };
  } finally {
    await backend.close();
  }
}

/**
 * Reads all data of a stopped member. Rejects if the directory is damaged, is in use, or holds no member.
 * It writes nothing, apart from the side effects of opening the store.
 */
export async function readSurvivor(dataDir: string, log: Log): Promise<Survivor> {
  checkDataVersion(dataDir);
  const { identity, state } = await readStore(dataDir);
  const { memberId, clusterId } = identity;
  const offline = await readOfflineLog(raftDir(dataDir), { nodeId: memberId, clusterId }, log);
  const { mark, entries, hardState, lastIndex, confState } = offline;
  if (state.appliedIndex < mark.index && mark.kind !== 'boot') {
    const where = `the store holds entries up to ${state.appliedIndex}, the log begins after ${mark.index}`;
    throw new Error(
      `${dataDir} was stopped while it restored a snapshot (${where}): start it once, or use another member`,
    );
  }
  const commit = Math.min(Math.max(hardState.commit, state.appliedIndex), lastIndex);
  for (const entry of entries) if (entry.index <= commit) applyEntry(state, entry);
  const commitRevision = state.mvcc.revision;
  for (const entry of entries) applyEntry(state, entry);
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
  };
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
