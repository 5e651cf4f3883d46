import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../../../wire/proto/etcd-types.ts';
import { compareHolds } from '../../mvcc/compare.ts';
import { inRange, keyName, keyRange, type KeyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { KeyValue } from '../../mvcc/types.ts';

/** The change that a command is expected to have made to a key. A missing `value` means a deletion. */
export interface Expected {
  readonly name: KeyName;
  readonly value?: Uint8Array;
  readonly lease?: bigint;
}

const noBytes = new Uint8Array(0);

/** A transaction's view of the store: a revision plus the transaction's own changes. */
class View {
  readonly changes: Expected[] = [];
  readonly #own = new Map<KeyName, Expected>();
  readonly #mvcc: MvccStore;
  readonly #revision: number;

  constructor(mvcc: MvccStore, revision: number) {
    this.#mvcc = mvcc;
    this.#revision = revision;
  }

  /** Reads a range at the view's revision, without the transaction's own changes. */
  before(key: Uint8Array, rangeEnd?: Uint8Array): readonly KeyValue[] {
    return [...this.#mvcc.range({ key, ...(rangeEnd && { rangeEnd }), revision: this.#revision }).kvs];
  }

  put({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): void {
    const name = keyName(key);
    const known = ignoreValue || ignoreLease ? (this.#own.get(name) ?? this.before(key)[0]) : undefined;
    this.#add({
      name,
      value: ignoreValue ? (known?.value ?? noBytes) : value,
      lease: ignoreLease ? (known?.lease ?? 0n) : lease,
    });
  }

  deleteRange({ key, rangeEnd }: DeleteRangeRequest): void {
    const range = keyRange(key, rangeEnd);
    const names = new Set(this.before(key, rangeEnd).map((kv) => keyName(kv.key)));
    for (const { name, value } of this.#own.values()) {
      if (!inRange(range, name)) continue;
      if (value === undefined) names.delete(name);
      else names.add(name);
    }
    for (const name of [...names].sort()) this.#add({ name });
  }

  #add(change: Expected): void {
    this.#own.set(change.name, change);
    this.changes.push(change);
  }
}

/** Returns the operations that a transaction runs. All comparisons, even nested ones, see the state before it began. */
function operationsOf(view: View, { compare, success, failure }: TxnRequest): RequestOp[] {
  const succeeded = compare.every((c) => compareHolds(c, view.before(c.key, c.rangeEnd)));
  return (succeeded ? success : failure).flatMap((op) => (op.requestTxn ? operationsOf(view, op.requestTxn) : [op]));
}

/** Returns the changes, in order, that the command would make at `revision`. That revision must not be compacted. */
export function expectedChanges(mvcc: MvccStore, revision: number, command: Partial<RequestOp>): readonly Expected[] {
  const view = new View(mvcc, revision);
  const operations = command.requestTxn ? operationsOf(view, command.requestTxn) : [command];
  for (const { requestPut, requestDeleteRange } of operations) {
    if (requestPut) view.put(requestPut);
    if (requestDeleteRange) view.deleteRange(requestDeleteRange);
  }
  return view.changes;
}
