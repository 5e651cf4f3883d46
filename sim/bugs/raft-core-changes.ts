import type { Bug } from './bug.ts';

/** Bugs to inject into reads, configuration changes, snapshots, flow control and leadership transfer. */
export const extensionBugs: readonly Bug[] = [
  {
    name: 'read-without-quorum',
    what: 'a leader answers ReadIndex without confirming that it still leads',
    edits: [
      {
        file: 'raft/core/read-index.ts',
        find: '  const round = raft.reads.add({ from, context, index });',
        replace: `  if (raft.role === 'leader') return void answerRead(raft, from, context, index);
  const round = raft.reads.add({ from, context, index });`,
      },
    ],
  },
  {
    name: 'read-round-of-request',
    what: 'ReadIndex heartbeat rounds reuse the id of the request, so late responses can confirm a repeated request',
    edits: [
      {
        file: 'raft/core/read-only.ts',
        find: 'const round = String(++this.#rounds);',
        replace: 'const round = request.context;',
      },
    ],
    notFound:
      'it needs a duplicated request after an election, and then a duplicated response; raft/testdata/read-index.txt finds it',
  },
  {
    name: 'read-before-first-commit',
    what: 'a new leader answers reads with a commit index that may be too low (§8)',
    edits: [
      {
        file: 'raft/core/read-index.ts',
        find: 'if (raft.hasCommittedInTerm) return startRead',
        replace: 'if (raft.term > 0) return startRead',
      },
    ],
  },
  {
    name: 'joint-commit-one-half',
    what: 'in a joint configuration, the new majority alone commits',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/quorum/joint.ts',
        find: 'return Math.min(majorityIndex(voters.incoming, acked), majorityIndex(voters.outgoing, acked));',
        replace: 'return majorityIndex(voters.incoming, acked);',
      },
    ],
  },
  {
    name: 'joint-vote-one-half',
    what: 'in a joint configuration, the new majority alone elects a leader',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/quorum/joint.ts',
        find: 'const results = [majorityVote(voters.incoming, votes), majorityVote(voters.outgoing, votes)];',
        replace: 'const results = [majorityVote(voters.incoming, votes)];',
      },
    ],
  },
  {
    name: 'two-voters-at-once',
    what: 'several voters change in one step without a joint configuration',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/conf-change.ts',
        find: "if (change.transition !== 'auto' || change.changes.length > 1) {",
        replace: "if (change.transition === 'joint-explicit') {",
      },
      {
        file: 'raft/core/conf-change.ts',
        find: 'if (added + removed > 1)',
        replace: 'if (added + removed > 99)',
      },
    ],
  },
  {
    name: 'overlapping-conf-changes',
    what: 'a leader proposes a configuration change before the previous one is applied',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/proposing.ts',
        find: "  if (raft.pendingConfIndex > raft.log.applied) return 'change-pending';\n",
        replace: '',
      },
    ],
  },
  {
    name: 'campaign-with-unapplied-conf',
    what: 'a member campaigns before it has applied a committed configuration change',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/election.ts',
        find: 'return raft.log.someUnapplied(',
        replace: "return raft.id === '' && raft.log.someUnapplied(",
      },
    ],
  },
  {
    name: 'learners-count',
    what: 'acknowledgements of learners count towards the majority',
    edits: [
      {
        file: 'raft/core/progress/tracker.ts',
        find: 'return jointIndex(this.configuration, (id) => this.progress.get(id)?.match ?? 0);',
        replace: `const learner = Math.max(0, ...[...this.configuration.learners].map((id) => this.progress.get(id)?.match ?? 0));
    const { incoming } = this.configuration;
    const last = [...incoming].sort((a, b) => (this.progress.get(a)?.match ?? 0) - (this.progress.get(b)?.match ?? 0))[0];
    const acked = (id) => Math.max(this.progress.get(id)?.match ?? 0, id === last ? learner : 0);
    return jointIndex(this.configuration, acked);`,
      },
    ],
  },
  {
    name: 'half-is-a-majority',
    what: 'in a group of even size, half of the members can commit',
    edits: [
      {
        file: 'raft/core/quorum/majority.ts',
        find: 'return sorted[Math.floor(sorted.length / 2)]!;',
        replace: 'return sorted[Math.floor((sorted.length - 1) / 2)]!;',
      },
    ],
  },
  {
    name: 'snapshot-drops-tail',
    what: 'when a snapshot covers only entries that a follower has, the follower drops later, acknowledged entries',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/follower.ts',
        find: 'if (raft.log.matchTerm(snapshot.index, snapshot.term)) {',
        replace: 'if (snapshot.index === raft.log.committed) {',
      },
    ],
  },
  {
    name: 'snapshot-over-newer-state',
    what: 'an old snapshot replaces a newer state',
    simulation: 'core',
    edits: [
      {
        file: 'raft/core/follower.ts',
        find: '  if (snapshot.index <= raft.log.committed) return false;\n  if (raft.log.matchTerm(snapshot.index, snapshot.term)) {',
        replace: '  if (snapshot.index === raft.log.committed) {',
      },
    ],
  },
  {
    name: 'transfer-never-ends',
    what: 'a leader that hands over to a lagging member never tells it to campaign, and refuses writes forever',
    edits: [
      {
        file: 'raft/core/leader.ts',
        find: '    abortTransfer(raft);\n  }',
        replace: '  }',
      },
      {
        file: 'raft/core/transfer.ts',
        find: '  if (peer !== raft.leadTransferee) return;',
        replace: "  if (peer !== '') return;",
      },
    ],
  },
  {
    name: 'inflights-leak',
    what: 'acknowledged appends stay in the inflight window, so replication to a follower stops',
    edits: [
      {
        file: 'raft/core/leader.ts',
        find: "if (progress.state === 'replicate') progress.inflights.freeTo(index);",
        replace: "if (progress.state === 'replicate') void index;",
      },
    ],
  },
  {
    name: 'probe-never-resumes',
    what: 'a leader never resends a lost append to a follower in the probe state',
    edits: [
      {
        file: 'raft/core/leader.ts',
        find: '  progress.resume();\n  if (progress.match < raft.log.lastIndex',
        replace: '  if (progress.match < raft.log.lastIndex',
      },
    ],
  },
];
