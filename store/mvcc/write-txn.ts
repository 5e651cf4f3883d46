import { compareHolds } from './compare.ts';
import { compareNames, keyName, keyRange, type KeyName, type KeyRange } from './key-name.ts';
import { noKey, type KeyId } from './key-table.ts';
import { collect, readRange, type Readable, type ReadPoint } from './range.ts';
import type { RecordList } from './record-list.ts';
import { noPosition } from './record-log.ts';
import { finish, sortInSteps, type Steps } from './steps.ts';
import { MvccError } from './types.ts';
import type {
  Compare,
  DeleteRangeRequest,
  DeleteRangeResult,
  KeyValues,
  NewRecord,
  PutRequest,
  PutResult,
  RangeRequest,
  RangeResult,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResult,
} from './types.ts';

const noBytes = new Uint8Array(0);

/** The part of a store that a transaction works on. */
export interface TxnBase extends Readable {
  readonly revision: number;
  readonly compactRevision: number;
  /** true while the records of an unfinished transaction follow `revision` */
  readonly writePending: boolean;
  hasLease(id: bigint): boolean;
  /** Stores a copy of the record, and moves the key to its new lease. `id` is the key's index id. */
  add(name: KeyName, id: KeyId, record: NewRecord): void;
}

/**
 * One transaction. All its changes have the same revision (base revision + 1) and different sub-revisions. Reads in
 * the transaction see its earlier changes.
 *
 * If the last operation deletes more than `stepKeys` keys, the caller must call `step` until `isPending` is false. Only
 * then is the operation's result complete.
 */
export class WriteTxn {
  readonly #base: TxnBase;
  readonly #stepKeys: number;
  #changes = 0;
  #rest: Steps | undefined;

  constructor(base: TxnBase, stepKeys = Infinity) {
    this.#base = base;
    this.#stepKeys = stepKeys;
  }

  get isPending(): boolean {
    return this.#rest !== undefined;
  }

  step(): void {
    if (this.#rest?.next().done) this.#rest = undefined;
  }

  /** the number of records added so far */
  get changes(): number {
    return this.#changes;
  }

  /** the revision for responses: the base revision until the first change, then the next one */
  get revision(): number {
    return this.#base.revision + (this.#changes > 0 || this.isPending ? 1 : 0);
  }

  #at(revision = this.revision): ReadPoint {
    return { revision, current: revision >= this.revision && !this.#base.writePending };
  }

  range(r: RangeRequest): RangeResult {
    const wanted = r.revision ?? 0;
    checkRevision(this.#base, wanted);
    const revision = wanted > 0 ? wanted : this.revision;
    return readRange(this.#base, r, this.#at(revision), this.revision);
  }

  put(p: PutRequest): PutResult {
    const { index, log } = this.#base;
    const name = keyName(p.key);
    const id = index.find(name);
    const before = id === noKey ? noPosition : index.latest(id);
    const isNew = before === noPosition;
    const previous = !isNew && (p.prevKv || p.ignoreValue) ? log.read(before) : undefined;
    const leaseBefore = isNew ? 0n : log.lease(before);
    const revision = this.#base.revision + 1;
    const { key } = p;
    const value = p.ignoreValue ? (previous?.value ?? noBytes) : p.value;
    const lease = p.ignoreLease ? leaseBefore : (p.lease ?? 0n);
    const createRevision = isNew ? revision : log.createRevision(before);
    const version = isNew ? 1 : log.version(before) + 1;
    const sub = this.#changes++;
    this.#base.add(name, id, { key, createRevision, modRevision: revision, version, value, lease, sub });
    return { header: { revision }, prevKv: p.prevKv ? previous : undefined };
  }

  deleteRange(d: DeleteRangeRequest): DeleteRangeResult {
    const { index, log } = this.#base;
    const bounds = keyRange(d.key, d.rangeEnd);
    const deleted = collect(index, bounds, this.#at(), 0).count;
    const prevKvs = log.list([]);
    if (deleted > 0) this.#begin(this.#deleteRange(bounds, d.prevKv ? prevKvs : undefined));
    return { header: { revision: this.revision }, deleted, prevKvs };
  }

  /** Deletes existing keys in ascending order, and returns the revision for the response. */
  deleteKeys(names: readonly KeyName[]): number {
    this.#begin(this.#deleteKeys(names));
    return this.revision;
  }

  #begin(steps: Steps): void {
    this.#rest = steps;
    if (this.#stepKeys === Infinity) finish(steps);
    this.step();
  }

  *#deleteRange({ start, end, single }: KeyRange, prevKvs: RecordList | undefined): Steps {
    const { index, log } = this.#base;
    const at = { revision: this.revision, current: true };
    for (let last = start; ; yield) {
      const { positions } = collect(index, { start: last, end, single }, at, this.#stepKeys, false);
      prevKvs?.append(log.list(positions));
      for (const position of positions) {
        last = log.name(position);
        this.#delete(last);
      }
      if (positions.length < this.#stepKeys) return;
    }
  }

  *#deleteKeys(names: readonly KeyName[]): Steps {
    for (const name of yield* sortInSteps(names, compareNames)) {
      this.#delete(name);
      if (this.#changes % this.#stepKeys === 0) yield;
    }
  }

  #delete(name: KeyName): void {
    const { index, log } = this.#base;
    const id = index.find(name);
    if (id === noKey || !index.isLive(id)) return;
    const key = log.key(index.newest(id));
    const modRevision = this.#base.revision + 1;
    const sub = this.#changes++;
    this.#base.add(name, id, { key, createRevision: 0, modRevision, version: 0, value: noBytes, lease: 0n, sub });
  }

  /** Runs all checks before the first change, so a failed transaction changes nothing. */
  txn(t: TxnRequest): TxnResult {
    const plan = this.#plan(t);
    this.#check(plan);
    const responses = this.#execute(plan);
    return { header: { revision: this.revision }, succeeded: plan.succeeded, responses };
  }

  /** Chooses the branch of this and every nested transaction, by the state before the transaction. */
  #plan(t: TxnRequest): TxnPlan {
    const succeeded = t.compare.every((c) => compareHolds(c, this.#compared(c)));
    const ops = succeeded ? t.success : t.failure;
    return { succeeded, ops, nested: ops.map((op) => op.requestTxn && this.#plan(op.requestTxn)) };
  }

  #compared(c: Compare): KeyValues {
    const { index, log } = this.#base;
    return log.list(collect(index, keyRange(c.key, c.rangeEnd), this.#at(), Infinity).positions);
  }

  #check({ ops, nested }: TxnPlan): void {
    for (const [i, op] of ops.entries()) {
      if (op.requestRange) checkRevision(this.#base, op.requestRange.revision ?? 0);
      else if (op.requestPut) checkPut(this.#base, op.requestPut);
      else if (nested[i]) this.#check(nested[i]);
    }
  }

  #execute({ ops, nested }: TxnPlan): ResponseOp[] {
    return ops.map((op, i): ResponseOp => {
      while (this.isPending) this.step();
      if (op.requestRange) return { responseRange: this.range(op.requestRange) };
      if (op.requestPut) return { responsePut: this.put(op.requestPut) };
      if (op.requestDeleteRange) return { responseDeleteRange: this.deleteRange(op.requestDeleteRange) };
      const plan = nested[i];
      if (plan === undefined) return {};
      const responses = this.#execute(plan);
      return { responseTxn: { header: { revision: 0 }, succeeded: plan.succeeded, responses } };
    });
  }
}

interface TxnPlan {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  /** the plan of each operation that is itself a transaction */
  readonly nested: readonly (TxnPlan | undefined)[];
}

/** Throws if the revision is compacted or in the future. 0 means the latest. The compaction revision is readable. */
export function checkRevision(base: Pick<TxnBase, 'revision' | 'compactRevision'>, revision: number): void {
  if (revision <= 0) return;
  if (revision > base.revision) throw new MvccError('future-revision');
  if (revision < base.compactRevision) throw new MvccError('compacted');
}

export function checkPut(base: TxnBase, p: PutRequest): void {
  const lease = p.lease ?? 0n;
  if (lease !== 0n && !base.hasLease(lease)) throw new MvccError('lease-not-found');
  if (!p.ignoreValue && !p.ignoreLease) return;
  const id = base.index.find(keyName(p.key));
  if (id === noKey || !base.index.isLive(id)) throw new MvccError('key-not-found');
}

/** As in etcd, a nested transaction counts as a write. */
export const isReadOnly = (t: TxnRequest): boolean =>
  t.success.every((op) => op.requestRange !== undefined) && t.failure.every((op) => op.requestRange !== undefined);
