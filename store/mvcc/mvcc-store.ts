import { assert, AssertionError } from '../../base/assert.ts';
import { messageOf } from '../../base/message-of.ts';
import { History, type Change } from './history.ts';
import { KeyIndex } from './key-index.ts';
import { keyName, type KeyName } from './key-name.ts';
import { noKey, type KeyId } from './key-table.ts';
import { noPosition, RecordLog, type Position, type SegmentLimits } from './record-log.ts';
import type { EncodedRecord } from './record-message.ts';
import { checkPut, checkRevision, WriteTxn, type TxnBase } from './write-txn.ts';
import { MvccError } from './types.ts';
import type {
  Commit,
  DeleteRangeRequest,
  DeleteRangeResult,
  Lease,
  NewRecord,
  PutRequest,
  PutResult,
  RangeRequest,
  RangeResult,
  StoreSink,
  TxnRequest,
  TxnResult,
} from './types.ts';

/** seconds; etcd's limit */
const leaseTtlMax = 9_000_000_000;

/** the bytes that each record counts toward the quota in addition to its key and value */
const recordOverheadBytes = 40;

export interface StoreHash {
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
}

/** The state of a store without its records. */
export interface StoreMeta {
  readonly revision: number;
  readonly compactRevision: number;
  readonly leases: readonly Pick<Lease, 'id' | 'ttl' | 'renewals'>[];
}

/**
 * All keys with their values since the last compaction, and all leases. The state depends only on the order of the
 * calls, so members that apply the same commands have the same state.
 */
export class MvccStore {
  readonly #log: RecordLog;
  readonly #index: KeyIndex;
  readonly #leases = new Map<bigint, Lease>();
  readonly #sink: StoreSink;
  #history: History;
  #revision = 1;
  #compactRevision = -1;
  /** the next revision to clean up after a compaction; see `compactStep` */
  #sweepNext = 1;
  /** the next sub-revision to clean up in that revision */
  #sweepSub = 0;
  /** tombstones below the compaction revision whose key was recreated later; `compactStep` drops them last */
  readonly #ended = new Set<Position>();
  /** true if the loaded records include some that a compaction has made unreadable */
  #loadedUnswept = false;
  #sizeBytes = 0;
  #hashSum = 0;
  #pending: WriteTxn | undefined;
  readonly #base: TxnBase;

  constructor(sink: StoreSink, segments?: SegmentLimits) {
    this.#sink = sink;
    this.#log = new RecordLog(segments);
    this.#index = new KeyIndex(this.#log);
    this.#history = new History(this.#log, 2);
    // oxlint-disable-next-line typescript/no-this-alias
    const store = this;
    this.#base = {
      index: this.#index,
      log: this.#log,
      get revision() {
        return store.#revision;
      },
      get compactRevision() {
        return store.#compactRevision;
      },
      get writePending() {
        return store.writePending;
      },
      hasLease: (id) => this.#leases.has(id),
      add: (name, id, record) => {
        const position = this.#add(name, id, record);
        this.#sink.putRecord(record, this.#log.message(position));
      },
    };
  }

  /** 1 for a new store */
  get revision(): number {
    return this.#revision;
  }

  /** -1 before the first compaction; reads below it fail */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  /** the size of all records in bytes, excluding the database's overhead on disk */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get keyCount(): number {
    return this.#index.liveCount;
  }

  get leases(): ReadonlyMap<bigint, Lease> {
    return this.#leases;
  }

  range(r: RangeRequest): RangeResult {
    return new WriteTxn(this.#base).range(r);
  }

  put(p: PutRequest): PutResult {
    checkPut(this.#base, p);
    return this.#write((txn) => txn.put(p));
  }

  deleteRange(d: DeleteRangeRequest, stepKeys?: number): DeleteRangeResult {
    return this.#write((txn) => txn.deleteRange(d), stepKeys);
  }

  txn(t: TxnRequest, stepKeys?: number): TxnResult {
    return this.#write((txn) => txn.txn(t), stepKeys);
  }

  /** True while a write with `stepKeys` has keys left to delete. Reads do not see it yet, and writes must wait. */
  get writePending(): boolean {
    return this.#pending !== undefined;
  }

  writeStep(): void {
    this.#pending!.step();
    this.#maybeCommit(this.#pending!);
  }

  /** Runs a read-only transaction, which any member can do without a Raft log entry. */
  readTxn(t: TxnRequest): TxnResult {
    const txn = new WriteTxn(this.#base);
    const result = txn.txn(t);
    assert(txn.changes === 0, 'a read-only transaction changes nothing');
    return result;
  }

  /** Makes revisions below `revision` unreadable. `compactStep` then frees their memory. */
  compact(revision: number): void {
    if (revision <= this.#compactRevision) throw new MvccError('compacted');
    if (revision > this.#revision) throw new MvccError('future-revision');
    // start the clean-up at the previous compaction revision, because the last clean-up kept that revision's tombstones
    this.#sweepNext = Math.min(this.#sweepNext, Math.max(1, this.#compactRevision));
    if (this.#sweepNext === this.#compactRevision) this.#sweepSub = 0;
    this.#compactRevision = revision;
    this.#history.forgetPrevious(revision);
  }

  get compactPending(): boolean {
    return this.#sweepPending || this.#log.repackPending;
  }

  get #sweepPending(): boolean {
    return this.#sweepNext <= this.#compactRevision || this.#ended.size > 0;
  }

  /**
   * Cleans up after a compaction, about `budget` changes at a time, so that it blocks other work only briefly.
   * It visits only the changes up to the compaction revision, because only they can have made a record obsolete.
   */
  compactStep(budget: number): void {
    let left = budget;
    const visit = (position: Position): boolean => {
      if (this.#log.modRevision(position) !== this.#sweepNext) return false;
      this.#sweepSub = this.#log.sub(position) + 1;
      this.#sweep(position);
      return --left > 0;
    };
    for (; this.#sweepNext <= this.#compactRevision && left > 0; left--) {
      this.#log.visitFrom(this.#sweepNext, visit, this.#sweepSub);
      if (left === 0) return;
      this.#sweepNext++;
      this.#sweepSub = 0;
      // a watch may still start at the compaction revision itself
      this.#history.dropBefore(Math.min(this.#sweepNext, this.#compactRevision));
    }
    for (const position of this.#ended) {
      if (left-- <= 0) return;
      this.#dropTombstone(position);
    }
    if (left > 0) this.#log.repack(left, this.#index);
  }

  /**
   * Cleans up one record at or below the compaction revision, by dropping the previous record of its key. If the record
   * is a tombstone below that revision, it is dropped too: now if it is the key's newest record, otherwise later.
   */
  #sweep(position: Position): void {
    const log = this.#log;
    // an earlier compaction has already dropped this record
    if (log.isDropped(position)) return;
    const before = log.previous(position);
    if (before !== noPosition) {
      log.forgetPrevious(position);
      this.#drop(before);
    }
    if (log.version(position) !== 0 || log.modRevision(position) >= this.#compactRevision) return;
    if (this.#index.newest(this.#index.find(log.name(position))) === position) this.#dropTombstone(position);
    else this.#ended.add(position);
  }

  #dropTombstone(position: Position): void {
    const id = this.#index.find(this.#log.name(position));
    if (this.#index.newest(id) === position) this.#index.remove(id);
    else this.#index.unlink(id, position);
    this.#drop(position);
  }

  leaseGrant(id: bigint, ttl: number): Lease {
    if (id === 0n) throw new MvccError('lease-not-found');
    if (ttl > leaseTtlMax) throw new MvccError('lease-ttl-too-large');
    if (this.#leases.has(id)) throw new MvccError('lease-exists');
    const lease: Lease = { id, ttl, renewals: 0, keys: new Set() };
    this.#leases.set(id, lease);
    this.#sink.putLease(lease);
    return lease;
  }

  /** Deletes the lease's keys in one revision. Returns the store's revision after that. */
  leaseRevoke(id: bigint, stepKeys?: number): number {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new MvccError('lease-not-found');
    this.#leases.delete(id);
    this.#sink.dropLease(id);
    return this.#write((txn) => txn.deleteKeys([...lease.keys]), stepKeys);
  }

  /** Increments the lease's renewal count. The caller tracks when the lease expires. */
  leaseRenew(id: bigint): Lease {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new MvccError('lease-not-found');
    const renewed: Lease = { ...lease, renewals: lease.renewals + 1 };
    this.#leases.set(id, renewed);
    this.#sink.putLease(renewed);
    return renewed;
  }

  /** The commit of `revision`; undefined if it is compacted or in the future. */
  commitAt(revision: number): Commit | undefined {
    return this.#history.at(revision);
  }

  /** Like `commitAt`, but builds events only on demand. Returns [] if the revision is compacted or in the future. */
  changesAt(revision: number, sub?: number, limit?: number): readonly Change[] {
    return this.#history.changesAt(revision, sub, limit) ?? [];
  }

  /**
   * Hashes all data up to `revision` (0 is the current one). Hashes are comparable only if the compaction revisions
   * match. It first finishes the clean-up after a compaction, which can take seconds; see `compactPending`.
   */
  hash(revision = 0): StoreHash {
    checkRevision(this.#base, revision);
    while (this.#sweepPending) this.compactStep(10_000);
    const at = revision > 0 ? revision : this.#revision;
    let sum = this.#hashSum;
    this.#log.visitFrom(at + 1, (position) => {
      sum = (sum - this.#log.hash(position)) >>> 0;
      return true;
    });
    return { hash: sum >>> 0, revision: at, compactRevision: this.#compactRevision };
  }

  #write<T>(action: (txn: WriteTxn) => T, stepKeys?: number): T {
    assert(!this.writePending, 'one write ends before the next begins');
    const txn = new WriteTxn(this.#base, stepKeys);
    let result: T;
    try {
      result = action(txn);
    } catch (error) {
      if (txn.changes === 0) throw error;
      throw new AssertionError(`a write failed halfway: ${messageOf(error)}`, { cause: error });
    }
    this.#maybeCommit(txn);
    return result;
  }

  #maybeCommit(txn: WriteTxn): void {
    this.#pending = txn.isPending ? txn : undefined;
    if (!txn.isPending && txn.changes > 0) this.#history.append(++this.#revision);
  }

  /** Starts loading an empty store. The caller must next call `loadRecord` for each record in order, then `endLoad`. */
  beginLoad(meta: StoreMeta): void {
    assert(this.#revision === 1 && this.#index.size === 0, 'only an empty store is loaded');
    this.#compactRevision = meta.compactRevision;
    this.#revision = meta.revision;
    this.#history = new History(this.#log, Math.max(2, meta.compactRevision));
    this.#history.forgetPrevious(meta.compactRevision);
    for (const { id, ttl, renewals } of meta.leases) this.#leases.set(id, { id, ttl, renewals, keys: new Set() });
  }

  /** Adds a copy of a saved record. */
  loadRecord(record: NewRecord | EncodedRecord): void {
    const { modRevision, version } = record;
    const name = 'name' in record ? record.name : keyName(record.key);
    const id = this.#index.find(name);
    this.#loadedUnswept ||= modRevision <= this.#compactRevision && (id !== noKey || version === 0);
    this.#add(name, id, record);
    if (modRevision < this.#history.firstRevision) return;
    if (modRevision === this.#history.lastRevision) return;
    if (modRevision > this.#compactRevision) this.#bridgeCompaction();
    this.#history.append(modRevision);
  }

  endLoad(): void {
    if (this.#revision === this.#compactRevision) this.#bridgeCompaction();
    const { firstRevision, lastRevision } = this.#history;
    assert(lastRevision <= this.#revision, 'no record is newer than the revision');
    assert(
      lastRevision === Math.max(this.#revision, firstRevision - 1),
      `each revision since the compaction has its records (history to ${lastRevision}, revision ${this.#revision})`,
    );
    // finish a clean-up that a crash interrupted
    if (this.#loadedUnswept) this.#finishCompaction();
    this.#sweepNext = Math.max(1, this.#compactRevision + 1);
    this.#log.settleBefore(firstRevision);
  }

  /**
   * Adds the compaction revision to the history if no loaded record has it. That happens with restored data: etcd drops
   * that revision's tombstones, and a restore that bumps the revision skips to one without records.
   */
  #bridgeCompaction(): void {
    const { firstRevision, lastRevision } = this.#history;
    if (firstRevision !== this.#compactRevision || lastRevision >= firstRevision) return;
    this.#history.append(firstRevision);
  }

  /**
   * Drops the records that the compaction made unreadable. Each key keeps only its newest record at or below the
   * compaction revision, and loses that too if it is a tombstone below that revision.
   */
  #finishCompaction(): void {
    const log = this.#log;
    const ended: Position[] = [];
    this.#index.visit('', undefined, (id) => {
      const kept = this.#index.newestUpTo(id, this.#compactRevision);
      if (kept === noPosition) return true;
      let before = log.previous(kept);
      log.forgetPrevious(kept);
      while (before !== noPosition) {
        const dropped = before;
        before = log.previous(dropped);
        this.#drop(dropped);
      }
      if (log.version(kept) === 0 && log.modRevision(kept) < this.#compactRevision) ended.push(kept);
      return true;
    });
    for (const position of ended) this.#dropTombstone(position);
  }

  #drop(position: Position): void {
    const log = this.#log;
    this.#sizeBytes -= log.contentBytes(position) + recordOverheadBytes;
    this.#hashSum = (this.#hashSum - log.hash(position)) >>> 0;
    this.#ended.delete(position);
    this.#sink.dropRecord({ modRevision: log.modRevision(position), sub: log.sub(position) });
    log.drop(position);
  }

  #add(name: KeyName, id: KeyId, record: NewRecord | EncodedRecord): Position {
    const before = id === noKey ? noPosition : this.#index.newest(id);
    const position = this.#log.append(record, before);
    this.#index.append(name, id, position);
    this.#sizeBytes += this.#log.contentBytes(position) + recordOverheadBytes;
    this.#hashSum = (this.#hashSum + this.#log.hash(position)) >>> 0;
    const { lease } = record;
    const leaseBefore = before === noPosition ? 0n : this.#log.lease(before);
    if (leaseBefore !== 0n && leaseBefore !== lease) this.#leases.get(leaseBefore)?.keys.delete(name);
    if (lease !== 0n) this.#leases.get(lease)?.keys.add(name);
    return position;
  }
}
