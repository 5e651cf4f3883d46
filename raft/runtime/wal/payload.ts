import { memoized } from '../../../base/memoized.ts';
import type { ConfState, Entry, EntryType, HardState, LogIndex, NodeId, Term } from '../../core/types.ts';
import { type RecordWriter, recordType } from './record.ts';

/** Identifies the member and cluster that the log belongs to. It is the first record of every segment. */
export interface WalMetadata {
  readonly nodeId: NodeId;
  readonly clusterId: string;
}

/**
 * Marks where the log starts. `kind` says where to find the state at `index`. `boot`: the state is empty. `cut`: the
 * state machine had already persisted it when this mark was written. `reset`: it is in the snapshot file of that index,
 * and all earlier records are obsolete.
 */
export interface SnapshotMark {
  readonly kind: 'boot' | 'cut' | 'reset';
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
  /**
   * the entry before the first one in the log.
   * It may be older than `index`, because the log keeps entries for slow followers
   */
  readonly logStart: { readonly index: LogIndex; readonly term: Term };
}

/** The maximum size of the entries in one record, unless a single entry is larger. */
const entriesRecordBytesMax = 4 * 1024 * 1024;
const entryHeaderBytes = 1 + 8 + 8 + 4;
const entryTypes: readonly EntryType[] = ['normal', 'conf-change'];
const twoTo32 = 0x1_0000_0000;

function writeU64(out: DataView, value: number, at: number): void {
  out.setUint32(at, value % twoTo32, true);
  out.setUint32(at + 4, Math.floor(value / twoTo32), true);
}

const readU64 = (from: Buffer, at: number): number => from.readUInt32LE(at) + from.readUInt32LE(at + 4) * twoTo32;

/** Adds entries as one or more records. */
export function writeEntries(out: RecordWriter, entries: readonly Entry[]): void {
  for (let from = 0; from < entries.length;) {
    let to = from;
    let size = 0;
    do size += entryHeaderBytes + entries[to++]!.data.length;
    while (to < entries.length && size + entries[to]!.data.length < entriesRecordBytesMax);
    let at = out.open(size);
    const { bytes, view } = out;
    for (; from < to; from++) {
      const { type, term, index, data } = entries[from]!;
      bytes[at] = entryTypes.indexOf(type);
      writeU64(view, term, at + 1);
      writeU64(view, index, at + 9);
      view.setUint32(at + 17, data.length, true);
      bytes.set(data, at + entryHeaderBytes);
      at += entryHeaderBytes + data.length;
    }
    out.seal(recordType.entries);
  }
}

/**
 * Decodes entries. Copies their data, so that they do not keep the whole segment's buffer in memory.
 * Returns undefined if the payload is malformed.
 */
export function decodeEntries(payload: Buffer): Entry[] | undefined {
  const entries: Entry[] = [];
  let at = 0;
  while (at < payload.length) {
    if (at + entryHeaderBytes > payload.length) return undefined;
    const type = entryTypes[payload[at]!];
    const end = at + entryHeaderBytes + payload.readUInt32LE(at + 17);
    if (type === undefined || end > payload.length) return undefined;
    const data = Uint8Array.prototype.slice.call(payload, at + entryHeaderBytes, end);
    entries.push({ term: readU64(payload, at + 1), index: readU64(payload, at + 9), type, data });
    at = end;
  }
  return entries;
}

/** Nearly every write repeats the vote, together with a new commit index. */
const encodedVote = memoized(16, (vote: NodeId) => new TextEncoder().encode(vote));

export function writeHardState(out: RecordWriter, { term, commit, vote }: HardState): void {
  const voteBytes = encodedVote(vote);
  const at = out.open(16 + voteBytes.length);
  writeU64(out.view, term, at);
  writeU64(out.view, commit, at + 8);
  out.bytes.set(voteBytes, at + 16);
  out.seal(recordType.hardState);
}

export function decodeHardState(payload: Buffer): HardState | undefined {
  if (payload.length < 16) return undefined;
  return { term: readU64(payload, 0), commit: readU64(payload, 8), vote: payload.toString('utf8', 16) };
}

/** Adds metadata or a mark as JSON. They are rare, so readability matters more than size. */
export function writeJson(out: RecordWriter, type: 'metadata' | 'mark', value: WalMetadata | SnapshotMark): void {
  const json = Buffer.from(JSON.stringify(value));
  const at = out.open(json.length);
  out.bytes.set(json, at);
  out.seal(recordType[type]);
}

/** Returns undefined if the payload is not JSON. */
export function decodeJson(payload: Buffer): unknown {
  try {
    return JSON.parse(payload.toString('utf8'));
  } catch {
    return undefined;
  }
}
