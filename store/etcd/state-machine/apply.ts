import { AssertionError } from '../../../base/assert.ts';
import type { AlarmRequest, TxnRequest } from '../../../wire/proto/etcd-types.ts';
import { applyAuth, checkAccess } from './apply-auth.ts';
import { alarmAction, alarmKind, isRaised } from './alarms.ts';
import { type Command, commandCodec, type LeaseRevoke, type Publish, type SignedCommand } from './command.ts';
import type { Outcome } from './state-machine-listener.ts';
import { etcdError } from './errors.ts';
import { idToHex } from '../options/member-ids.ts';
import type { StoreState } from './store-state.ts';
import type { ApplyContext } from './apply-context.ts';

const outOfSpace = (state: StoreState): boolean => isRaised(state, alarmKind.noSpace);

const corrupt = (state: StoreState): boolean => isRaised(state, alarmKind.corrupt);
/** commands that are refused while the CORRUPT alarm is raised */
const refusedWhenCorrupt: ReadonlySet<keyof Command> = new Set([
  'put',
  'deleteRange',
  'txn',
  'compact',
  'leaseGrant',
  'leaseRevoke',
]);

const putsSomething = (t: TxnRequest): boolean =>
  [...t.success, ...t.failure].some(
    (op) => op.requestPut !== undefined || (op.requestTxn !== undefined && putsSomething(op.requestTxn)),
  );

function revoke({ state, observer, term, stepKeys }: ApplyContext, { id, expiry }: LeaseRevoke): object {
  const lease = state.mvcc.leases.get(id);
  const stale = expiry !== undefined && (expiry.term !== term || lease?.renewals !== expiry.renewals);
  if (stale) return { header: { revision: state.mvcc.revision } };
  const revision = state.mvcc.leaseRevoke(id, stepKeys);
  observer.leaseEnded(id);
  return { header: { revision } };
}

function changeAlarm({ state, observer }: ApplyContext, { action, alarm, memberID }: AlarmRequest): object {
  const header = { revision: state.mvcc.revision };
  const active = action === alarmAction.activate;
  const name = `${idToHex(memberID)}/${alarm}`;
  const known = state.alarms.has(name);
  // ignore alarms without a kind, and the deactivation of an alarm that was not raised
  if (active ? alarm === alarmKind.none : !known) return { header };
  if (active) state.alarms.add(name);
  else state.alarms.delete(name);
  if (active !== known) observer.alarmChanged(name, active);
  return { header, alarms: [{ memberID, alarm }] };
}

function publish({ state, observer }: ApplyContext, p: Publish): object {
  const known = state.members.get(p.id);
  if (known === undefined) return {}; // the member was removed in the meantime
  // keep the peer URLs, because only a membership change may set them
  state.members.set(p.id, { ...known, name: p.name, clientUrls: p.clientUrls });
  observer.memberChanged(p.id);
  return {};
}

type Appliers = { [K in keyof Command]: (context: ApplyContext, command: NonNullable<Command[K]>) => object };
const appliers: Appliers = {
  put: ({ state }, command) => {
    if (outOfSpace(state)) throw etcdError('no-space');
    return state.mvcc.put(command);
  },
  deleteRange: ({ state, stepKeys }, command) => state.mvcc.deleteRange(command, stepKeys),
  txn: ({ state, observer, stepKeys }, command) => {
    if (outOfSpace(state) && putsSomething(command)) throw etcdError('no-space');
    const result = state.mvcc.txn(command, stepKeys);
    observer.ranTxn(result);
    return result;
  },
  compact: ({ state }, command) => {
    state.mvcc.compact(command.revision);
    return { header: { revision: state.mvcc.revision } };
  },
  leaseGrant: ({ state, observer }, command) => {
    if (outOfSpace(state)) throw etcdError('no-space');
    const lease = state.mvcc.leaseGrant(command.ID, command.TTL);
    observer.leaseStarted(lease);
    return { header: { revision: state.mvcc.revision }, ID: lease.id, TTL: lease.ttl };
  },
  leaseRevoke: revoke,
  leaseRenew: ({ state, observer }, command) => {
    const lease = state.mvcc.leaseRenew(command.id);
    observer.leaseStarted(lease);
    return { header: { revision: state.mvcc.revision }, ID: lease.id, TTL: lease.ttl };
  },
  alarm: changeAlarm,
  publish,
  auth: applyAuth,
};
const names = Object.keys(appliers) as (keyof Command)[];

/**
 * Applies an encoded command. The outcome depends only on state, term and command. A refused command leaves the state
 * unchanged. Throws if a write fails halfway, as when memory runs out: the state then differs from the other members'.
 */
export function applyCommand(context: ApplyContext, bytes: Uint8Array): Outcome {
  try {
    return { result: run(context, commandCodec.decode(bytes)) };
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    return { error };
  }
}

function run(context: ApplyContext, command: SignedCommand): object {
  if (context.state.auth.enabled) checkAccess(context.state, command);
  for (const name of names) {
    const body = command[name];
    if (body === undefined) continue;
    if (refusedWhenCorrupt.has(name) && corrupt(context.state)) throw etcdError('corrupt');
    return (appliers[name] as (c: ApplyContext, b: object) => object)(context, body);
  }
  return {}; // an unknown command from a newer Kuorum version; every member with our version ignores it
}
