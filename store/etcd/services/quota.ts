import type { TxnRequest } from '../../../wire/proto/etcd-types.ts';
import { alarmAction, alarmKind } from '../state-machine/alarms.ts';
import { etcdError } from '../state-machine/errors.ts';
import type { MemberContext } from '../driver/member-context.ts';

const overheadBytes = 256;

export function putBytes(t: TxnRequest): number {
  const branch = (ops: TxnRequest['success']): number =>
    ops.reduce((sum, { requestPut, requestTxn }) => {
      if (requestPut) return sum + requestPut.key.length + requestPut.value.length;
      return sum + (requestTxn ? putBytes(requestTxn) : 0);
    }, 0);
  return Math.max(branch(t.success), branch(t.failure));
}

/**
 * Refuses a write that would exceed the quota, and raises the NOSPACE alarm, so that all members refuse writes.
 * The quota counts record sizes, not file sizes, so a compaction frees space at once, without defragmentation.
 */
export function ensureSpace(context: MemberContext, bytes: number): Promise<never> | undefined {
  const { quotaBackendBytes } = context.limits;
  if (bytes === 0 || quotaBackendBytes < 0) return undefined;
  if (context.stateMachine.state.mvcc.sizeBytes + bytes + overheadBytes <= quotaBackendBytes) return undefined;
  return refuse(context);
}

async function refuse(context: MemberContext): Promise<never> {
  const { alarms } = context.stateMachine.state;
  if (context.space.raisedHere && alarms.has(`${context.node.id}/${alarmKind.noSpace}`)) throw etcdError('no-space');
  const { quotaBackendBytes } = context.limits;
  context.log.warn(
    { quotaBackendBytes, sizeBytes: context.stateMachine.state.mvcc.sizeBytes },
    'the store has reached its quota; writes fail until space is freed',
  );
  context.space.raisedHere = true;
  await context.proposer.submit({
    alarm: { action: alarmAction.activate, memberID: context.memberId, alarm: alarmKind.noSpace },
  });
  throw etcdError('no-space');
}
