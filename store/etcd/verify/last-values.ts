import type { RequestOp } from '../../../wire/proto/etcd-types.ts';
import { inRange, keyName, keyRange, type KeyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { Write } from './write-effects.ts';

interface LastValue {
  /** The store must have one of these values, unless the key was deleted or never written. */
  readonly possible: readonly Uint8Array[];
  /** the index of the log entry that wrote the value, if the value is known for certain */
  readonly certainIndex: number | undefined;
}

export interface ValueComparison {
  /** the keys whose stored value matches a write in the log */
  readonly keys: ReadonlySet<KeyName>;
  readonly faults: readonly string[];
}

/**
 * Replays the log's writes whose revisions the store has compacted, and tracks which values each key may have. We
 * cannot know which branch a transaction took, so the puts of both branches count as possible.
 */
class LastValues {
  readonly #values = new Map<KeyName, LastValue>();

  get values(): ReadonlyMap<KeyName, LastValue> {
    return this.#values;
  }

  add({ index, operation, endsLease, certain }: Write): void {
    if (endsLease !== undefined) return; // ignore it: keys with a lease already count as possibly deleted
    this.#operation(operation, certain ? index : undefined);
  }

  #operation({ requestPut: put, requestDeleteRange: deletion, requestTxn: txn }: Partial<RequestOp>, index?: number) {
    if (put) {
      const name = keyName(put.key);
      const isCertain = index !== undefined && put.lease === 0n;
      const before = isCertain ? [] : (this.#values.get(name)?.possible ?? []);
      this.#values.set(name, { possible: [...before, put.value], certainIndex: isCertain ? index : undefined });
    }
    if (deletion) this.#forget(deletion.key, deletion.rangeEnd);
    for (const op of txn ? [...txn.success, ...txn.failure] : []) this.#operation(op);
  }

  #forget(key: Uint8Array, rangeEnd: Uint8Array): void {
    const range = keyRange(key, rangeEnd);
    const names = range.single ? [range.start] : [...this.#values.keys()].filter((name) => inRange(range, name));
    for (const name of names) {
      const known = this.#values.get(name);
      if (known) this.#values.set(name, { ...known, certainIndex: undefined });
    }
  }
}

/**
 * Compares the store's values at its compaction revision with the values that the log's writes may have left. `older`
 * is the number of writes that are known to precede the compaction. Some later writes may precede the compaction too,
 * so their values count as possible but not certain.
 */
export function compareLastValues(mvcc: MvccStore, writes: readonly Write[], older: number): ValueComparison {
  const revision = Math.max(1, mvcc.compactRevision);
  const last = new LastValues();
  for (const write of writes.slice(0, older)) last.add(write);
  for (const write of writes.slice(older, Math.max(older, writes.length - (mvcc.revision - revision)))) {
    last.add({ ...write, certain: false });
  }
  const keys = new Set<KeyName>();
  const faults: string[] = [];
  for (const [name, { possible, certainIndex }] of last.values) {
    const [found] = mvcc.range({ key: Buffer.from(name, 'latin1'), revision }).kvs;
    if (found !== undefined && possible.some((value) => Buffer.compare(found.value, value) === 0)) keys.add(name);
    else if (certainIndex !== undefined) {
      const is =
        found === undefined
          ? 'is not in the store'
          : `has another value in the store, at revision ${found.modRevision}`;
      faults.push(`${JSON.stringify(name)}, which entry ${certainIndex} of the log puts, ${is}`);
    }
  }
  return { keys, faults };
}
