import { changeConfiguration } from './conf-change.ts';
import { encodeConfChange } from './conf-change-codec.ts';
import { confStateOf } from './configuration.ts';
import { handleTimeoutNow } from './election.ts';
import { emptyData } from './entry.ts';
import { appendAsLeader, maybeCommit } from './leader-log.ts';
import type { Raft } from './raft.ts';
import { becomeFollower } from './roles.ts';
import { maybeSendAppend } from './sending.ts';
import { abortTransfer, bestSuccessor, sendTimeoutNow } from './transfer.ts';
import type { ConfChange, ConfState } from './types.ts';

const leaveJointData = encodeConfChange({ transition: 'auto', changes: [], data: emptyData });

/** Switches this member to the new configuration. Called when the log entry with the change is applied. */
export function applyConfChange(raft: Raft, change: ConfChange): ConfState {
  // A snapshot arrived while this entry waited to be applied. The snapshot includes or supersedes the change.
  if (raft.log.unstable.snapshot) return confStateOf(raft.tracker.configuration);
  const configuration = changeConfiguration(raft.tracker.configuration, change);
  raft.tracker.switchTo(configuration, raft.log.lastIndex);
  if (raft.role === 'leader') adaptLeader(raft);
  else if (raft.role !== 'follower' && !raft.tracker.isVoter(raft.id)) {
    // A candidate that is no longer a voter gives up. Otherwise it could win the election, and lead a group in
    // which it can do nothing.
    becomeFollower(raft, raft.term, '', 'no longer a voter');
  }
  return confStateOf(configuration);
}

function adaptLeader(raft: Raft): void {
  const own = raft.tracker.progress.get(raft.id);
  if (own) own.recentActive = true;
  const mayLead = raft.tracker.isVoter(raft.id);
  if (!mayLead && raft.config.stepDownOnRemoval) {
    // Hand over leadership, so that the others need not wait for an election timeout.
    const successor = bestSuccessor(raft);
    if (successor !== '') sendTimeoutNow(raft, successor);
    becomeFollower(raft, raft.term, '', own ? 'leader became a learner' : 'leader removed from the configuration');
    return;
  }
  // With a smaller quorum, pending entries may be committed now. If none are, send appends anyway, so that new members
  // hear from the leader before the next proposal.
  if (!maybeCommit(raft)) {
    for (const id of raft.tracker.progress.keys()) if (id !== raft.id) maybeSendAppend(raft, id, false);
  }
  if (raft.leadTransferee !== '' && !raft.tracker.isVoter(raft.leadTransferee)) abortTransfer(raft);
}

/**
 * Records the applied index, and continues the work that waited for it: a postponed campaign, or leaving a joint
 * configuration with auto-leave.
 */
export function appliedTo(raft: Raft, index: number): void {
  raft.log.appliedTo(index);
  if (raft.campaignOnceApplied) handleTimeoutNow(raft);
  if (raft.role !== 'leader' || !raft.tracker.configuration.autoLeave || raft.log.applied < raft.pendingConfIndex)
    return;
  // If uncommitted entries are at their size limit, the append fails and is retried after the next applied entry.
  if (appendAsLeader(raft, [{ type: 'conf-change', data: leaveJointData }])) raft.pendingConfIndex = raft.log.lastIndex;
}
