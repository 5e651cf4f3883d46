import type { RequestOp } from '../../../wire/proto/etcd-types.ts';
import { sameBytes } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import { expectedChanges, type Expected } from './expected-changes.ts';

/** A write in the log. */
export interface Write {
  /** the index of its log entry */
  readonly index: number;
  readonly operation: Partial<RequestOp>;
  /** set if the write revokes this lease, and so deletes the lease's keys */
  readonly endsLease?: bigint;
  /**
   * True if the write was definitely applied. If false, the store may have refused it for a reason that the log does
   * not show.
   */
  readonly certain: boolean;
  /**
   * True if the entry is certainly not a retry. If false, the store may have ignored it as a duplicate of an entry from
   * before the log's start. That is rare: entries are retried only after a leader is lost.
   */
  readonly isFirstCopy: boolean;
}

/** The keys that a revision changes, in order. */
const namesOf = (mvcc: MvccStore, revision: number): string =>
  mvcc
    .changesAt(revision)
    .map(({ name, type }) => `${type} ${name}`)
    .join('\n');
const namesExpected = (expected: readonly Expected[]): string =>
  expected.map(({ name, value }) => `${value === undefined ? 1 : 0} ${name}`).join('\n');

/** If every change in `revision + 1` deletes a key of this lease, returns those keys. Otherwise returns none. */
function attachedTo(mvcc: MvccStore, lease: bigint, revision: number): readonly Expected[] {
  const changes = mvcc.changesAt(revision + 1);
  const all = changes.every(({ type, event }) => {
    if (type === 0) return false;
    const [before] = mvcc.range({ key: event.kv.key, revision }).kvs;
    return before?.lease === lease;
  });
  return all ? changes.map(({ name }) => ({ name })) : [];
}

/** The changes that the write makes to the store at `revision`, in order. */
export const expectedOf = (mvcc: MvccStore, { operation, endsLease }: Write, revision: number): readonly Expected[] =>
  endsLease === undefined ? expectedChanges(mvcc, revision, operation) : attachedTo(mvcc, endsLease, revision);

/** True if the revision changes exactly these keys in this order. */
export const changesSameKeys = (mvcc: MvccStore, revision: number, expected: readonly Expected[]): boolean =>
  namesOf(mvcc, revision) === namesExpected(expected);

/** Describes how the store's `revision` differs from the expected changes; undefined if it matches. */
export function differenceFrom(
  mvcc: MvccStore,
  { index }: Write,
  expected: readonly Expected[],
  revision: number,
): string | undefined {
  if (!changesSameKeys(mvcc, revision, expected)) {
    return `revision ${revision} does not match entry ${index} of the log`;
  }
  const changes = mvcc.changesAt(revision);
  for (const [i, { name, value, lease }] of expected.entries()) {
    const { kv } = changes[i]!.event;
    if (value === undefined || (sameBytes(kv.value, value) && kv.lease === lease)) continue;
    const what = sameBytes(kv.value, value) ? 'lease' : 'value';
    return `${JSON.stringify(name)}, which entry ${index} of the log puts, has another ${what} in the store, at revision ${revision}`;
  }
  return undefined;
}
