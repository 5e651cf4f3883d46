import { configurationOf } from './configuration.ts';
import { hearLeader } from './roles.ts';
import type { Raft } from './raft.ts';
import type { Message, SnapshotMeta } from './types.ts';

/** Handles AppendEntries (Raft paper, section 5.3). The response is held back until the entries are on disk. */
export function handleAppend(raft: Raft, message: Message): void {
  hearLeader(raft, message.from);
  raft.gotAppend = true;
  const { log, term } = raft;
  const { from: to, index = 0, logTerm = 0, commit = 0, entries = [] } = message;
  if (index < log.committed) {
    log.checkCommitted(index, logTerm);
    for (const entry of entries) log.checkCommitted(entry.index, entry.term);
    raft.outbox.send({ type: 'app-resp', to, term, index: log.committed });
    return;
  }
  const lastNew = log.maybeAppend(index, logTerm, commit, entries);
  if (lastNew !== undefined) {
    raft.outbox.send({ type: 'app-resp', to, term, index: lastNew });
    return;
  }
  log.checkCommitted(index, logTerm);
  // Our entries with a higher term than `logTerm` cannot match, so the reject hint skips them. The hint includes its
  // term, so the leader can skip entries too. Each rejection thus skips a whole term, not one entry (section 5.3).
  const hint = log.findConflictByTerm(index, logTerm);
  raft.outbox.send({ type: 'app-resp', to, term, index, reject: true, rejectHint: hint.index, logTerm: hint.term });
}

export function handleHeartbeat(raft: Raft, message: Message): void {
  hearLeader(raft, message.from);
  raft.log.commitTo(message.commit ?? 0);
  const { from: to, context, index } = message;
  const reject = raft.gotAppend ? undefined : true;
  raft.gotAppend = false;
  raft.outbox.send({ type: 'heartbeat-resp', to, term: raft.term, index, context, reject });
}

/** Handles InstallSnapshot (Raft paper, section 7). */
export function handleSnapshot(raft: Raft, message: Message): void {
  hearLeader(raft, message.from);
  const restored = message.snapshot !== undefined && maybeRestore(raft, message.snapshot);
  const index = restored ? raft.log.lastIndex : raft.log.committed;
  raft.outbox.send({ type: 'app-resp', to: message.from, term: raft.term, index });
}

function maybeRestore(raft: Raft, snapshot: SnapshotMeta): boolean {
  if (snapshot.index <= raft.log.committed) return false;
  if (raft.log.matchTerm(snapshot.index, snapshot.term)) {
    // We already have these entries, so just mark them as committed.
    raft.log.commitTo(snapshot.index);
    return false;
  }
  raft.log.restore(snapshot);
  // The snapshot's configuration may lack this member, if it predates our joining. Later entries will add us.
  raft.tracker.switchTo(configurationOf(snapshot.confState), raft.log.lastIndex);
  return true;
}
