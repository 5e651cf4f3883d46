import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { counted } from '../../../base/text/counted.ts';
import { isMissing } from '../../../base/files/is-missing.ts';
import { checkRaft, type RaftReport } from '../../../raft/runtime/log/check-raft.ts';
import { isBehindSnapshot } from '../../../raft/runtime/log/check-against-state.ts';
import { readLocked } from '../../../raft/runtime/disk/data-dir-lock.ts';
import { decodeImage } from '../../backend/image.ts';
import type { Identity } from '../state-machine/identity.ts';
import { checkDataVersion } from '../state-machine/data-version.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import type { Fault } from './fault.ts';
import { compareLogAndStore } from './log-against-store.ts';
import { verifyStore, type StoreReport } from './verify-store.ts';

export interface VerifyReport {
  readonly directory: string;
  /** a human-readable description of the checked parts */
  readonly lines: readonly string[];
  readonly faults: readonly Fault[];
  /** the member and cluster that the data belongs to; undefined if the directory does not record them */
  readonly identity: Identity | undefined;
  /** why comparing the log with the store was inconclusive; absent if it gave a result or was not attempted */
  readonly notCompared?: string;
  /** true if the store records that this member was removed from its cluster */
  readonly removed?: boolean;
  /** the store's state after replaying the whole log; undefined if the store is missing or unreadable */
  readonly state: StoreState | undefined;
  /** members must agree up to this revision; a leader may replace later ones. Absent if all of `state` is committed */
  readonly commitRevision?: number;
}

export type DirectoryKind = 'member' | 'raft' | 'store';

/** Tells what a directory holds: all data of a member, only its log, or only its store. Undefined for anything else. */
export function kindOfDirectory(directory: string): DirectoryKind | undefined {
  if (!isMissing(join(directory, 'store')) || !isMissing(join(directory, 'raft'))) return 'member';
  if (existsSync(join(directory, 'wal'))) return 'raft';
  return existsSync(join(directory, 'current')) || existsSync(join(directory, 'db-1')) ? 'store' : undefined;
}

async function checkImage(chunks: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const _ of decodeImage(chunks));
}

function raftLines({ metadata, log, segments, snapshots, notes }: RaftReport): string[] {
  const lines = notes.map((note) => `log: left unchanged; a start would report: ${note}`);
  if (metadata !== undefined) lines.push(`member ${metadata.nodeId} of cluster ${metadata.clusterId}`);
  if (log !== undefined) {
    const { entries, hardState, lastIndex, lastTerm, mark } = log;
    const span = entries.length === 0 ? 'no entries' : `entries ${entries[0]!.index} to ${lastIndex}`;
    lines.push(
      `log: ${counted(segments, 'segment')}, ${span} (after ${mark.logStart.index}), last of term ${lastTerm}, ` +
        `known to be committed up to ${hardState.commit}; every checksum read`,
    );
  }
  for (const { file, meta, bytes } of snapshots)
    lines.push(`snapshot file ${basename(file)}: index ${meta.index}, ${bytes} bytes`);
  return lines;
}

/** Checks log and store against each other. */
function* crossCheckFaults(directory: string, raft: RaftReport, store: StoreReport): Generator<Fault> {
  const { metadata, log } = raft;
  const { identity, state } = store;
  if (metadata !== undefined && identity !== undefined) {
    const { memberId, clusterId } = identity;
    if (metadata.nodeId !== memberId || metadata.clusterId !== clusterId) {
      yield {
        file: directory,
        what: `the store belongs to member ${memberId} of cluster ${clusterId}, but the log to another member`,
      };
    }
  }
  if (log === undefined || state === undefined) return;
  const { mark, lastIndex } = log;
  if (state.appliedIndex > lastIndex) {
    const what = `entries up to ${state.appliedIndex} are applied, but the log ends at ${lastIndex}: it was cut off or lost`;
    yield { file: join(directory, 'raft'), what };
  }
  const inFile = raft.snapshots.some(({ meta }) => meta.index === mark.index);
  if (isBehindSnapshot(log, state.appliedIndex) && !inFile) {
    const what = `entries up to ${state.appliedIndex} are applied, but the log begins after ${mark.index}, and no snapshot file fills the gap`;
    yield { file: join(directory, 'store'), what };
  }
}

async function verifyMember(directory: string): Promise<VerifyReport> {
  const version = checkDataVersion(directory);
  const raftDir = join(directory, 'raft');
  const storeDir = join(directory, 'store');
  const lines = version === undefined ? [] : [`written by kuorum ${version.kuorum}`];
  if (isMissing(storeDir)) {
    const faults = [{ file: storeDir, what: 'it is missing' }];
    return { directory, lines, faults, identity: undefined, state: undefined };
  }
  const store = await verifyStore(storeDir);
  if (isMissing(raftDir)) {
    // a directory that was restored from a backup has no log until its first start
    const { restoredFor, joined } = store.identity ?? {};
    const fresh = restoredFor !== undefined && joined === undefined && (store.state?.appliedIndex ?? 0) <= 1;
    const faults = fresh ? store.faults : [...store.faults, { file: raftDir, what: 'it is missing' }];
    const { identity, state } = store;
    lines.push(...store.lines, ...(fresh ? ['restored from a backup, and not started yet: it has no log'] : []));
    return { directory, lines, faults, identity, state };
  }
  const raft = await checkRaft(raftDir, checkImage);
  const together = [...crossCheckFaults(directory, raft, store)];
  lines.push(...raftLines(raft), ...store.lines);
  const faults = [...raft.faults, ...store.faults, ...together];
  const { state, identity, removed = false } = store;
  if (together.length > 0 || raft.log === undefined || state === undefined || identity === undefined) {
    return { directory, lines, faults, identity, removed, state };
  }
  const { text, compared, ...found } = await compareLogAndStore(storeDir, state, raft.log, identity);
  lines.push(`log against store: ${text}`);
  const notCompared = compared ? {} : { notCompared: text };
  return { directory, lines, ...found, faults: [...faults, ...found.faults], ...notCompared, identity, removed, state };
}

async function verifyKind(directory: string, kind: DirectoryKind): Promise<VerifyReport> {
  if (kind === 'member') return verifyMember(directory);
  if (kind === 'store') return { directory, ...(await verifyStore(directory)) };
  const raft = await checkRaft(directory, checkImage);
  return { directory, lines: raftLines(raft), faults: raft.faults, identity: undefined, state: undefined };
}

/**
 * Reads a member's whole data directory, or just its log or store. It checks all checksums and compares the parts with
 * each other, without changing anything. Rejects if a process has the directory open, or if a newer Kuorum wrote it.
 */
export async function verifyDirectory(directory: string, kind: DirectoryKind): Promise<VerifyReport> {
  const member = kind === 'member' ? directory : dirname(directory);
  const raftDir = kind === 'raft' ? directory : join(member, 'raft');
  if (!existsSync(raftDir)) return verifyKind(directory, kind);
  return readLocked(raftDir, () => verifyKind(directory, kind));
}
