import { counted } from '../../../base/text/counted.ts';
import type { Entry } from '../../../raft/core/types.ts';
import type { OfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import { isBehindSnapshot } from '../../../raft/runtime/log/check-against-state.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { keyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { Identity } from '../state-machine/identity.ts';
import { type StoreState, loadState } from '../state-machine/store-state.ts';
import { applyEntry, noSink } from '../state-machine/apply-entry.ts';
import { Faults, type Fault } from './fault.ts';
import { HistoryExplainer } from './explain-history.ts';
import { compareLastValues } from './last-values.ts';
import { writesOf } from './log-writes.ts';
import { findConsistentInterpretation } from './consistent-interpretation.ts';

export interface Comparison {
  readonly text: string;
  readonly faults: readonly Fault[];
  /** false if the log has no entries that can be checked against the store, or too few of them */
  readonly compared: boolean;
  /** the revision after the last entry that is known to be committed; absent if the log could not be applied */
  readonly commitRevision?: number;
}

function sweep(mvcc: MvccStore): void {
  while (mvcc.compactPending) mvcc.compactStep(10_000);
}

/**
 * True if the log has all entries from index 1 on. This is possible even after a snapshot, because the log keeps
 * entries for slow followers.
 */
const isComplete = ({ mark }: OfflineLog, { joined, restoredFor }: Identity): boolean =>
  mark.kind !== 'reset' && mark.logStart.index <= 1 && joined === undefined && restoredFor === undefined;

const leaseTexts = (mvcc: MvccStore): string[] =>
  [...mvcc.leases.values()].map(({ id, ttl, renewals }) => `${id}/${ttl}/${renewals}`).sort();

const commitText = (mvcc: MvccStore, revision: number): string => {
  const events = mvcc.commitAt(revision)?.events ?? [];
  return events.map(({ type, kv }) => `${type} ${keyName(kv.key)} ${kv.version} ${kv.lease} ${kv.hash}`).join('\n');
};

/** Compares the store with the state that the log alone produces. */
function* differences(stored: StoreState, replayed: StoreState): Generator<string> {
  const { revision, compactRevision } = stored.mvcc;
  if (revision !== replayed.mvcc.revision) {
    yield `the store is at revision ${revision}, but the log puts it at ${replayed.mvcc.revision}`;
  }
  if (compactRevision !== replayed.mvcc.compactRevision) {
    yield `the store is compacted at ${compactRevision}, but the log compacts it at ${replayed.mvcc.compactRevision}`;
  }
  const until = Math.min(revision, replayed.mvcc.revision);
  for (let r = Math.max(2, compactRevision); r <= until; r++) {
    if (commitText(stored.mvcc, r) !== commitText(replayed.mvcc, r)) yield `revision ${r} does not match the log`;
  }
  if (stored.mvcc.hash().hash !== replayed.mvcc.hash().hash) yield 'the stored values do not match the log';
  if (leaseTexts(stored.mvcc).join() !== leaseTexts(replayed.mvcc).join()) yield 'the leases do not match the log';
  if ([...stored.alarms].sort().join() !== [...replayed.alarms].sort().join()) yield 'the alarms do not match the log';
}

async function compareAll(directory: string, stored: StoreState, applied: readonly Entry[]): Promise<Comparison> {
  const faults = new Faults();
  const replayed = await loadState(new MemoryBackend(), noSink);
  for (const entry of applied) applyEntry(replayed, entry);
  sweep(replayed.mvcc);
  sweep(stored.mvcc);
  for (const what of differences(stored, replayed)) faults.add({ file: directory, what });
  return {
    text: `all ${applied.length} entries replayed and compared`,
    faults: faults.list(directory),
    compared: true,
  };
}

/** For an incomplete log: compares each revision since the compaction, and the older values that survived it. */
function compareSome(directory: string, stored: StoreState, applied: readonly Entry[]): Comparison {
  const faults = new Faults();
  const add = (what: string): void => faults.add({ file: directory, what });
  const writes = writesOf(applied, stored);
  const explainer = new HistoryExplainer(stored.mvcc, writes);
  const history = explainer.explain();
  if (history === undefined && !explainer.gaveUp)
    add('its revisions since the compaction do not match the entries of the log');
  const values = compareLastValues(stored.mvcc, writes, history?.skipped ?? 0);
  for (const what of [...values.faults, ...(history?.faults ?? [])]) add(what);
  const keys = new Set([...values.keys, ...(history?.keys ?? [])]).size;
  const first = applied[0]?.index;
  const last = applied.at(-1)?.index;
  const begins = 'the log begins later than the store: ';
  const found = faults.list(directory);
  if (found.length > 0 && findConsistentInterpretation(stored.mvcc, writes) !== 'impossible') {
    const text = `${begins}entries ${first} to ${last} are too few, or too similar, to tell which revisions they created`;
    return { text, faults: [], compared: false };
  }
  if (keys === 0 && found.length === 0) {
    const span = first === undefined ? 'it has no applied entries' : `entries ${first} to ${last} left nothing`;
    return { text: `${begins}${span} to compare`, faults: [], compared: false };
  }
  const revisions = history === undefined ? '' : `, ${counted(history.revisions, 'revision')} one by one`;
  const text = `entries ${first} to ${last} compared by the last values of ${counted(keys, 'key')}${revisions}`;
  return { text: begins + text, faults: found, compared: true };
}

/**
 * Checks the store against the log entries that it has applied. If the log is complete, it replays everything;
 * otherwise it checks the effects of the entries that the log still has. Then it applies the unapplied entries to
 * `stored`, in memory. `directory` is the store's directory, for messages.
 */
export async function compareLogAndStore(
  directory: string,
  stored: StoreState,
  log: OfflineLog,
  identity: Identity,
): Promise<Comparison> {
  const { appliedIndex } = stored;
  if (isBehindSnapshot(log, appliedIndex)) {
    const text = 'the member stopped while it restored a snapshot; its next start finishes the restore';
    return { text, faults: [], compared: false };
  }
  const applied = log.entries.filter(({ index }) => index <= appliedIndex);
  const complete = isComplete(log, identity);
  try {
    const found = complete ? await compareAll(directory, stored, applied) : compareSome(directory, stored, applied);
    const rest = log.entries.filter(({ index }) => index > appliedIndex);
    let commitRevision = stored.mvcc.revision;
    for (const entry of rest) {
      applyEntry(stored, entry);
      if (entry.index <= log.hardState.commit) commitRevision = stored.mvcc.revision;
    }
    const behind = rest.length === 0 ? '' : `; ${rest.length} more applied on top, to revision ${stored.mvcc.revision}`;
    return { ...found, text: found.text + behind, commitRevision };
  } catch (error) {
    const what = `an entry of the log cannot be applied: ${(error as Error).message}`;
    return { text: 'not compared', faults: [{ file: directory, what }], compared: false };
  }
}
