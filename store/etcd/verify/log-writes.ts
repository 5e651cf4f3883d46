import type { Entry } from '../../../raft/core/types.ts';
import type { RequestOp } from '../../../wire/proto/etcd-types.ts';
import { type SignedCommand, commandCodec, entryCodec } from '../state-machine/command.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import { writes } from './explain-history.ts';
import type { Write } from './write-effects.ts';

const nothing = {
  requestRange: undefined,
  requestPut: undefined,
  requestDeleteRange: undefined,
  requestTxn: undefined,
};

function operationOf({ put, deleteRange, txn }: SignedCommand): RequestOp | undefined {
  if (put) return { ...nothing, requestPut: put };
  if (deleteRange) return { ...nothing, requestDeleteRange: deleteRange };
  return txn && writes(txn) ? { ...nothing, requestTxn: txn } : undefined;
}

/** Reads the writes in a Raft log, and decides which of them definitely took effect. */
class WriteReader {
  /** the highest sequence number of each session so far */
  readonly #highest = new Map<bigint, number>();
  readonly #seen = new Set<string>();
  /** leases that definitely exist */
  readonly #leases: Set<bigint>;
  readonly #mayRefuse: boolean;
  readonly writes: Write[] = [];

  constructor(leases: Iterable<bigint>, mayRefuse: boolean) {
    this.#leases = new Set(leases);
    this.#mayRefuse = mayRefuse;
  }

  add({ index, data }: Entry): void {
    const { session, sequence, commands, proposal } = entryCodec.decode(data);
    // skip duplicates from retries, because the store applies an entry only once
    const name = `${session}/${sequence}`;
    if (this.#seen.has(name)) return;
    this.#seen.add(name);
    const highest = this.#highest.get(session);
    this.#highest.set(session, Math.max(highest ?? 0, sequence));
    // the proposal number equals the sequence number until the session first retries an entry
    const isFirstCopy = proposal === sequence;
    // Once the session has retried, an entry may duplicate one from before the log's start. We treat it as new only if
    // the log has earlier entries of its session, and all have lower sequence numbers.
    const isFirst = isFirstCopy || (highest !== undefined && sequence > highest);
    for (const bytes of commands) this.#command(commandCodec.decode(bytes), { index, isFirstCopy }, isFirst);
  }

  #command(command: SignedCommand, entry: Pick<Write, 'index' | 'isFirstCopy'>, isFirst: boolean): void {
    const { leaseGrant, leaseRevoke, user } = command;
    if (leaseGrant && isFirst) this.#leases.add(leaseGrant.ID);
    if (leaseRevoke) {
      this.#leases.delete(leaseRevoke.id);
      this.writes.push({ ...entry, operation: nothing, endsLease: leaseRevoke.id, certain: false });
    }
    const operation = operationOf(command);
    if (operation === undefined) return;
    const certain = isFirst && !this.#mayRefuse && user === '' && this.#cannotFail(operation);
    this.writes.push({ ...entry, operation, certain });
  }

  /** True if the operation succeeds regardless of which keys the store contains. */
  #cannotFail({ requestPut: put, requestRange: range, requestTxn: txn }: RequestOp): boolean {
    if (put) return !put.ignoreValue && !put.ignoreLease && (put.lease === 0n || this.#leases.has(put.lease));
    if (range) return range.revision === 0;
    return txn === undefined || [...txn.success, ...txn.failure].every((op) => this.#cannotFail(op));
  }
}

/** Returns the writes in `entries`. The second argument is the store's state after it applied all of them. */
export function writesOf(entries: readonly Entry[], { mvcc, alarms, auth }: StoreState): readonly Write[] {
  const commands = entries.filter(({ type, data }) => type === 'normal' && data.length > 0);
  // the store may refuse writes during an alarm, and refuses anonymous ones while authentication is enabled
  let mayRefuse = alarms.size > 0 || auth.enabled;
  const older = new Set(mvcc.leases.keys());
  for (const { data } of commands) {
    for (const bytes of entryCodec.decode(data).commands) {
      const { alarm, leaseGrant, auth: authChange } = commandCodec.decode(bytes);
      mayRefuse ||= alarm !== undefined || authChange?.disable !== undefined;
      if (leaseGrant) older.delete(leaseGrant.ID);
    }
  }
  const reader = new WriteReader(older, mayRefuse);
  for (const entry of commands) reader.add(entry);
  return reader.writes;
}
