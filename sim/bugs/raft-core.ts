import type { Bug } from './bug.ts';

/** Bugs in elections, the log and committing entries. */
export const coreBugs: readonly Bug[] = [
  {
    name: 'impatient-candidate',
    what: 'members start a new election before their vote is on disk, so a slow disk prevents every election',
    edits: [
      { file: 'raft/core/election.ts', find: 'if (isPreVote && raft.isSavingVote) return;', replace: '' },
      { file: 'raft/core/election.ts', find: ' && !raft.tracker.hasVoted(raft.id)) return;', replace: ') return;' },
      {
        file: 'raft/core/election.ts',
        find: '!transfer && raft.isSavingVote',
        replace: "!transfer && raft.role === 'candidate' && raft.isSavingVote",
      },
      {
        file: 'raft/core/election-timer.ts',
        find: 'awaitElection(): void {\n    this.elapsed = 0;',
        replace: 'awaitElection(): void {\n    this.elapsed = 0;\n    return this.#scheduleAfterGrace();',
      },
      {
        file: 'raft/core/raw-node.ts',
        find: 'if (reason) maybeCampaign',
        replace: "if (reason === 'election timeout') this.#raft.timer.allowRetries();\n    if (reason) maybeCampaign",
      },
    ],
  },
  {
    name: 'commit-old-term',
    what: 'a leader commits entries of earlier terms by counting replicas (Figure 8 of the paper)',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'if (index <= this.committed || !this.matchTerm(index, term)) return false;',
        replace: 'if (index <= this.committed) return false;',
      },
    ],
  },
  {
    name: 'vote-twice',
    what: 'a member grants two votes in one term',
    edits: [
      {
        file: 'raft/core/election.ts',
        find: "(raft.vote === '' && raft.leader === '')",
        replace: "raft.leader === ''",
      },
    ],
  },
  {
    name: 'vote-without-log-check',
    what: 'members vote for candidates whose log is behind (§5.4.1)',
    edits: [
      {
        file: 'raft/core/election.ts',
        find: 'raft.log.isUpToDate(message.index ?? 0, message.logTerm ?? 0)',
        replace: 'raft.term >= 0',
      },
    ],
  },
  {
    name: 'log-length-before-term',
    what: 'members compare logs by length only, not by their last term first',
    // whole clusters do not show this bug in 1,000 seeds
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)',
        replace: 'lastIndex >= this.lastIndex',
      },
    ],
  },
  {
    name: 'vote-not-synced',
    what: 'a member saves a new term or vote without fsync',
    edits: [
      {
        file: 'raft/core/raw-node.ts',
        find: `        hardState.term !== before.term ||
        hardState.vote !== before.vote,`,
        replace: '        false,',
      },
    ],
  },
  {
    name: 'vote-before-disk',
    what: 'a member sends its vote before the vote is on disk',
    edits: [
      {
        file: 'raft/core/outbox.ts',
        find: "new Set(['app-resp', 'vote', 'vote-resp'])",
        replace: "new Set(['app-resp'])",
      },
    ],
  },
  {
    name: 'ack-before-fsync',
    what: 'a follower acknowledges entries before they are on its disk',
    edits: [
      {
        file: 'raft/core/outbox.ts',
        find: "new Set(['app-resp', 'vote', 'vote-resp'])",
        replace: "new Set(['vote', 'vote-resp'])",
      },
    ],
  },
  {
    name: 'leader-acks-before-fsync',
    what: 'a leader counts its own copy before its fsync, so a sole member applies and answers too early',
    etcd: '14370',
    edits: [
      {
        file: 'raft/core/leader-log.ts',
        find: '  raft.broadcastPending = true;\n  return true;\n}\n',
        replace: `  raft.broadcastPending = true;
  if (raft.tracker.progress.get(raft.id)?.maybeUpdate(raft.log.lastIndex)) maybeCommit(raft);
  return true;
}
`,
      },
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'return this.#handedOut < Math.min(this.committed, this.stableIndex);',
        replace: 'return this.#handedOut < this.committed;',
      },
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'const end = Math.min(this.committed, this.stableIndex) + 1;',
        replace: 'const end = this.committed + 1;',
      },
    ],
  },
  {
    name: 'candidacy-before-disk',
    what: 'a candidate asks for votes before its log is on its disk',
    edits: [
      {
        file: 'raft/core/outbox.ts',
        find: "new Set(['app-resp', 'vote', 'vote-resp'])",
        replace: "new Set(['app-resp', 'vote-resp'])",
      },
    ],
  },
  {
    name: 'applied-before-own-disk',
    what: 'a member applies committed entries before its own disk has them',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'return this.#handedOut < Math.min(this.committed, this.stableIndex);',
        replace: 'return this.#handedOut < this.committed;',
      },
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'const end = Math.min(this.committed, this.stableIndex) + 1;',
        replace: 'const end = this.committed + 1;',
      },
    ],
  },
  {
    name: 'no-truncation',
    what: 'a follower keeps entries that conflict with those of the leader',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'entries.findIndex((entry) => !this.matchTerm(entry.index, entry.term))',
        replace: 'entries.findIndex((entry) => entry.index > this.lastIndex)',
      },
    ],
  },
  {
    name: 'truncates-on-every-append',
    what: 'a delayed append removes entries that a newer one added (§5.3 allows that for conflicts only)',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'entries.findIndex((entry) => !this.matchTerm(entry.index, entry.term))',
        replace: 'entries.findIndex((entry) => entry.index > this.committed)',
      },
    ],
  },
  {
    name: 'append-without-match',
    what: 'a follower appends entries without comparing the entry before them (§5.3)',
    edits: [
      {
        file: 'raft/core/log/raft-log.ts',
        find: 'if (!this.matchTerm(prevIndex, prevTerm)) return undefined;',
        replace: 'if (prevIndex > this.lastIndex) return undefined;',
      },
    ],
  },
  {
    name: 'aba-acknowledgement',
    what: 'the fsync of overwritten entries marks their replacements as durable (A-B-A)',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/log/unstable.ts',
        find: 'for (const write of this.#writes) write.validTo = Math.min(write.validTo, index - 1);',
        replace: 'void index;',
      },
    ],
  },
  {
    name: 'old-acknowledgement-counts',
    what: 'a leader counts an acknowledgement from an earlier term',
    simulation: 'core',
    maxSeeds: 1000,
    edits: [
      {
        file: 'raft/core/step.ts',
        find: 'if (message.term < raft.term) {',
        replace: "if (message.term < raft.term && (message.type !== 'app-resp' || message.index === 0)) {",
      },
    ],
  },
  {
    name: 'commit-by-refused-append',
    what: 'a follower adopts the commit index of an append that does not match its log',
    edits: [
      {
        file: 'raft/core/follower.ts',
        find: '  const lastNew = log.maybeAppend(',
        replace: '  log.commitTo(Math.min(commit, log.lastIndex));\n  const lastNew = log.maybeAppend(',
      },
    ],
  },
  {
    name: 'heartbeat-commit-uncapped',
    what: 'heartbeats carry a commit index beyond the entries that the follower has',
    edits: [
      {
        file: 'raft/core/sending.ts',
        find: 'const commit = Math.min(progress.match, raft.log.committed);',
        replace: 'const commit = raft.log.committed;',
      },
    ],
  },
  {
    name: 'refused-vote-commits-blindly',
    what: 'a candidate adopts the commit index from a refused vote without comparing logs',
    edits: [
      {
        file: 'raft/core/election.ts',
        find: 'raft.log.matchTerm(commit, commitTerm)',
        replace: 'commit <= raft.log.lastIndex',
      },
    ],
  },
  {
    name: 'pre-vote-binds',
    what: 'a member treats a granted pre-vote as a vote',
    edits: [
      {
        file: 'raft/core/election.ts',
        find: '    yieldTo(raft, message.from);\n    return;',
        replace: '    raft.vote = message.from;\n    return;',
      },
    ],
  },
  {
    name: 'pre-vote-bumps-term',
    what: 'a pre-vote raises the term of the other members, so a partitioned member disturbs them',
    edits: [
      {
        file: 'raft/core/step.ts',
        find: '  if (isPreVote) return true;\n',
        replace: '',
      },
    ],
  },
];
