import { alarmAction, alarmKind } from '../state-machine/alarms.ts';
import { idToBigint } from '../options/member-ids.ts';
import type { MemberContext } from '../driver/member-context.ts';

const checkEveryMs = 1000;
/**
 * the alarm is cleared below this fraction of the quota. If the alarm were cleared right at the quota, it would return
 * with the next write
 */
const clearBelow = 0.9;

/**
 * Clears the NOSPACE alarm once there is space again; in etcd an admin must do that. Clearing goes through Raft, so all
 * members clear the alarm at the same log index. The member that raised the alarm clears it when the store is below its
 * quota. That member may be gone or restarted, so the leader clears the alarm too, if the store was near the leader's
 * quota and has shrunk. Alarms raised by clients stay, because they do not mean that the store was full.
 */
export function startNoSpaceAlarmClearer(context: MemberContext): () => void {
  const { clock, stateMachine, node, limits, log, proposer, space } = context;
  let clearing = false;
  let wasFull = false;
  const own = `${node.id}/${alarmKind.noSpace}`;
  const clear = async (names: readonly string[], sizeBytes: number): Promise<void> => {
    clearing = true;
    try {
      for (const name of names) {
        const memberID = idToBigint(name.split('/')[0]!);
        await proposer.submit({ alarm: { action: alarmAction.deactivate, memberID, alarm: alarmKind.noSpace } });
        if (name === own) space.raisedHere = false;
      }
      log.info(
        { sizeBytes, quotaBackendBytes: limits.quotaBackendBytes },
        'the store is below its quota again; cleared the NOSPACE alarm',
      );
    } catch (error) {
      log.debug({ err: error }, 'could not clear the NOSPACE alarm; trying again');
    } finally {
      clearing = false;
    }
  };
  return clock.every(checkEveryMs, () => {
    const raised = [...stateMachine.state.alarms].filter((name) => name.endsWith(`/${alarmKind.noSpace}`));
    const { sizeBytes } = stateMachine.state.mvcc;
    const hasSpaceAt = (bytes: number): boolean =>
      limits.quotaBackendBytes < 0 || bytes < limits.quotaBackendBytes * clearBelow;
    const hasSpace = hasSpaceAt(sizeBytes);
    wasFull = raised.length > 0 && (wasFull || !hasSpace || !hasSpaceAt(stateMachine.bytesAtNoSpace));
    if (clearing || raised.length === 0 || !hasSpace) return;
    const leads = node.status().role === 'leader';
    const names = raised.filter((name) => (name === own && space.raisedHere) || (leads && wasFull));
    if (names.length > 0) void clear(names, sizeBytes);
  });
}
