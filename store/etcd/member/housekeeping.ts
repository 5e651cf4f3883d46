import { AutoCompactor } from './auto-compactor.ts';
import { CorruptionCheck } from '../corruption/corruption-check.ts';
import { startDiskReclaimer } from './disk-reclaimer.ts';
import { type EtcdMemberOptions, memberDefaults } from '../options/member-options.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { startNoSpaceAlarmClearer } from './no-space-alarm.ts';

/**
 * Starts a member's periodic tasks: auto compaction, corruption checks, clearing NOSPACE, and reclaiming disk space.
 * Returns a function that stops them.
 */
export function startHousekeeping(
  context: MemberContext,
  { autoCompaction, corruptionCheck = memberDefaults.corruptionCheck }: EtcdMemberOptions,
): () => void {
  const { clock, log, node, stateMachine, proposer } = context;
  const stops = [startNoSpaceAlarmClearer(context), startDiskReclaimer(context)];
  if (context.askPeer.canAsk) stops.push(new CorruptionCheck(context).start(corruptionCheck));
  if (autoCompaction !== undefined) {
    const compactor = new AutoCompactor(autoCompaction, {
      clock,
      log,
      leads: () => node.status().role === 'leader',
      revision: () => stateMachine.state.mvcc.revision,
      compact: (revision) => proposer.submit({ compact: { revision } }),
    });
    stops.push(() => compactor.stop());
  }
  return () => {
    for (const stop of stops) stop();
  };
}
