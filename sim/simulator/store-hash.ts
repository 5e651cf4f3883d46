import { createHash } from 'node:crypto';
import { authHash } from '../../store/etcd/state-machine/auth-records.ts';
import type { StoreStateMachine } from '../../store/etcd/state-machine/store-state-machine.ts';
import type { StoreState } from './types.ts';

const byName = ([a]: readonly [unknown, ...unknown[]], [b]: readonly [unknown, ...unknown[]]): number =>
  String(a) < String(b) ? -1 : 1;

/** Returns the state that must be equal on all members that applied the same entries. */
export function storeStateOf({ state }: StoreStateMachine): StoreState {
  const { mvcc, members, alarms, auth, appliedIndex } = state;
  const leases = [...mvcc.leases.values()].map(({ id, ttl, keys }) => [String(id), ttl, [...keys].sort()] as const);
  const content = JSON.stringify([
    mvcc.hash().hash,
    leases.sort(byName),
    [...members].sort(byName),
    [...alarms].sort(),
    authHash(auth),
  ]);
  return {
    revision: mvcc.revision,
    compactRevision: mvcc.compactRevision,
    appliedIndex,
    hash: createHash('sha1').update(content).digest('hex'),
  };
}
