import type { PutRequest, RangeRequest, RequestOp, TxnRequest } from '../../../wire/proto/etcd-types.ts';
import { intervalOf, KeyIntervals } from '../../mvcc/key-intervals.ts';
import { type KeyName, keyName } from '../../mvcc/key-name.ts';
import { etcdError } from '../state-machine/errors.ts';

const sortOrderMax = 2;
const sortTargetMax = 4;
/** A transaction that is nested much deeper could overflow the stack of some members, but not of others. */
const txnDepthMax = 500;

export function checkRange(r: RangeRequest): void {
  if (r.key.length === 0) throw etcdError('empty-key');
  const known = r.sortOrder >= 0 && r.sortOrder <= sortOrderMax && r.sortTarget >= 0 && r.sortTarget <= sortTargetMax;
  if (!known) throw etcdError('invalid-sort-option');
}

export function checkPut(p: PutRequest): void {
  if (p.key.length === 0) throw etcdError('empty-key');
  if (p.ignoreValue && p.value.length > 0) throw etcdError('value-provided');
  if (p.ignoreLease && p.lease !== 0n) throw etcdError('lease-provided');
}

export function checkDelete(d: { key: Uint8Array }): void {
  if (d.key.length === 0) throw etcdError('empty-key');
}

/**
 * Throws if a transaction has an invalid operation, overlapping writes, or too many operations. A nested transaction's
 * operation limit is its parent's limit minus its parent's number of operations.
 */
export function checkTxn(t: TxnRequest, maxOps: number): void {
  checkShape(t, maxOps, 1);
  if (mayOverlap(t.success)) checkOverlaps(t.success);
  if (mayOverlap(t.failure)) checkOverlaps(t.failure);
}

const mayOverlap = (ops: readonly RequestOp[]): boolean => ops.length > 1 || ops[0]?.requestTxn !== undefined;

function checkShape(t: TxnRequest, maxOps: number, depth: number): void {
  const ops = Math.max(t.compare.length, t.success.length, t.failure.length);
  if (ops > maxOps || depth > txnDepthMax) throw etcdError('too-many-ops');
  for (const c of t.compare) if (c.key.length === 0) throw etcdError('empty-key');
  for (const op of t.success) checkOp(op, maxOps - ops, depth);
  for (const op of t.failure) checkOp(op, maxOps - ops, depth);
}

function checkOp(op: RequestOp, maxOps: number, depth: number): void {
  // an invalid message can set several fields of the oneof, and the decoder keeps them all
  if (op.requestTxn) checkShape(op.requestTxn, maxOps, depth + 1);
  if (op.requestRange) checkRange(op.requestRange);
  else if (op.requestPut) checkPut(op.requestPut);
  else if (op.requestDeleteRange) checkDelete(op.requestDeleteRange);
  // the operation is empty
  else if (!op.requestTxn) throw etcdError('key-not-found');
}

interface Touched {
  readonly puts: Set<KeyName>;
  deletes: KeyIntervals;
}

function addPut({ puts, deletes }: Touched, key: KeyName, except?: ReadonlySet<KeyName>): void {
  if ((puts.has(key) && !except?.has(key)) || deletes.has(key)) throw etcdError('duplicate-key');
  puts.add(key);
}

/**
 * Throws if a transaction puts a key twice, or both puts and deletes it. The two branches of a nested transaction may
 * overlap, because only one of them runs.
 */
function checkOverlaps(ops: readonly RequestOp[]): Touched {
  const own = ops.flatMap(({ requestDeleteRange: d }) => (d ? [intervalOf(d.key, d.rangeEnd)] : []));
  const touched: Touched = { puts: new Set(), deletes: new KeyIntervals(own) };
  for (const { requestTxn } of ops) {
    if (!requestTxn) continue;
    const success = checkOverlaps(requestTxn.success);
    const failure = checkOverlaps(requestTxn.failure);
    for (const key of success.puts) addPut(touched, key);
    for (const key of failure.puts) addPut(touched, key, success.puts);
    const all = [touched, success, failure].flatMap(({ deletes }) => deletes.merged);
    touched.deletes = new KeyIntervals(all);
  }
  for (const op of ops) if (op.requestPut) addPut(touched, keyName(op.requestPut.key));
  return touched;
}
