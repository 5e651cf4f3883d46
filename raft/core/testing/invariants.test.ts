import t from 'tap';
import type { Entry, Message, NodeId, Role, Term } from '../types.ts';
import type { Invariant } from './invariant-violation.ts';
import { RaftInvariants } from './invariants.ts';
import type { MemberView } from './member-view.ts';

const ids: readonly NodeId[] = ['1', '2', '3'];

/** A member made of plain values, so that each test can break one rule. */
class FakeMember implements MemberView {
  readonly id: NodeId;
  role: Role = 'follower';
  term: Term = 1;
  vote: NodeId = '';
  commit = 0;
  applied = 0;
  firstIndex = 1;
  durableIndex = 0;
  voters: ReadonlySet<NodeId> = new Set(ids);
  votersOutgoing: ReadonlySet<NodeId> = new Set();
  log: Entry[] = [];

  constructor(id: NodeId) {
    this.id = id;
  }

  get lastIndex(): number {
    return this.log.length;
  }

  termAt(index: number): Term | undefined {
    return index === 0 ? 0 : this.log[index - 1]?.term;
  }

  entryAt(index: number): Entry | undefined {
    return this.log[index - 1];
  }

  matches: Readonly<Record<NodeId, number>> = {};
  matchOf(id: NodeId): number {
    return this.matches[id] ?? 0;
  }
}

const entry = (index: number, term: Term, text = ''): Entry => ({
  index,
  term,
  type: 'normal',
  data: new TextEncoder().encode(text),
});

/** Creates three members. Member 1 leads term 1 and has two entries. Entry 1 is committed, and member 2 has it too. */
function group(): { checks: RaftInvariants; one: FakeMember; two: FakeMember; three: FakeMember } {
  const checks = new RaftInvariants();
  const [one, two, three] = ids.map((id) => new FakeMember(id)) as [FakeMember, FakeMember, FakeMember];
  for (const member of [one, two, three]) checks.observe(member);
  one.role = 'leader';
  one.log = [entry(1, 1, 'a'), entry(2, 1, 'b')];
  one.durableIndex = 2;
  checks.observe(one);
  two.log = [entry(1, 1, 'a')];
  two.durableIndex = 1;
  checks.observe(two);
  one.commit = 1;
  checks.observe(one);
  two.commit = 1;
  checks.observe(two);
  return { checks, one, two, three };
}

const vote = (from: NodeId, to: NodeId, term: Term): Message => ({ type: 'vote-resp', from, to, term });

const broken: [name: string, invariant: Invariant, act: (g: ReturnType<typeof group>) => void][] = [
  [
    'two leaders of a term',
    'election safety',
    ({ checks, two }) => {
      two.role = 'leader';
      checks.observe(two);
    },
  ],
  [
    'a leader that no majority voted for',
    'election safety',
    ({ checks, two }) => {
      checks.sent(vote('1', '3', 2));
      two.role = 'leader';
      two.term = 2;
      two.vote = '2';
      checks.observe(two);
    },
  ],
  [
    'two votes in a term, across a restart',
    'one vote a term',
    ({ checks }) => {
      checks.sent(vote('3', '1', 2));
      checks.restarted('3');
      checks.sent(vote('3', '2', 2));
    },
  ],
  [
    'a candidate that has not applied a committed configuration change',
    'election safety',
    ({ checks, one, two }) => {
      const change: Entry = { ...entry(3, 1), type: 'conf-change' };
      one.log = [...one.log, change];
      Object.assign(one, { durableIndex: 3 });
      checks.observe(one);
      two.log = [...one.log];
      two.durableIndex = 3;
      checks.observe(two);
      one.commit = 3;
      checks.observe(one);
      Object.assign(two, { commit: 3, applied: 2, term: 2, vote: '2', role: 'candidate' });
      checks.observe(two);
    },
  ],
  [
    'a member that falls back to an older configuration after a restart',
    'state-machine safety',
    ({ checks, one, two }) => {
      one.log = [...one.log, { ...entry(3, 1), type: 'conf-change' }, entry(4, 1)];
      two.log = [...one.log];
      Object.assign(one, { durableIndex: 4 });
      Object.assign(two, { durableIndex: 4 });
      checks.observe(one);
      checks.observe(two);
      one.commit = 4;
      checks.observe(one);
      Object.assign(one, { applied: 3, voters: new Set(['1', '2', '3', '4']) });
      checks.observe(one);
      checks.restarted('2');
      Object.assign(two, { commit: 4, applied: 3 });
      checks.observe(two);
      two.applied = 4;
      checks.observe(two);
    },
  ],
  [
    'an acknowledgement of entries that the follower lacks',
    'log matching',
    ({ checks, one }) => {
      one.matches = { 2: 2 };
      checks.observe(one);
    },
  ],
  [
    'a vote lost in a restart',
    'one vote a term',
    ({ checks, two, three }) => {
      Object.assign(two, { term: 2, vote: '2', role: 'candidate' });
      checks.observe(two);
      checks.sent(vote('3', '2', 2));
      Object.assign(three, { term: 2 });
      checks.restarted('3');
      checks.observe(three);
    },
  ],
  [
    'a candidacy lost in a restart',
    'one vote a term',
    ({ checks, two }) => {
      Object.assign(two, { term: 2, vote: '2', role: 'candidate' });
      checks.observe(two);
      checks.sent({ type: 'vote', from: '2', to: '3', term: 2 });
      Object.assign(two, { term: 1, vote: '', role: 'follower' });
      checks.restarted('2');
      checks.observe(two);
    },
  ],
  [
    'a follower of a term for which nobody campaigned',
    'terms begin with a candidacy',
    ({ checks, two }) => {
      two.term = 2;
      checks.observe(two);
    },
  ],
  [
    'a leader that drops an entry',
    'leader append-only',
    ({ checks, one }) => {
      one.log = one.log.slice(0, 1);
      checks.observe(one);
    },
  ],
  [
    'different data at the same index and term',
    'log matching',
    ({ checks, two }) => {
      two.log = [...two.log, entry(2, 1, 'x')];
      checks.observe(two);
    },
  ],
  [
    'different predecessors of the same index and term',
    'log matching',
    ({ checks, three }) => {
      three.log = [entry(1, 0), entry(2, 1, 'b')];
      checks.observe(three);
    },
  ],
  [
    'an entry that no leader made',
    'log matching',
    ({ checks, two }) => {
      two.log = [...two.log, entry(2, 7)];
      checks.observe(two);
    },
  ],
  [
    'a leader that lacks a committed entry',
    'leader completeness',
    ({ checks, three }) => {
      three.role = 'leader';
      three.term = 2;
      checks.observe(three);
    },
  ],
  [
    'an entry of an old term committed by counting replicas',
    'leader completeness',
    ({ checks, one, two }) => {
      two.log = [...one.log];
      two.durableIndex = 2;
      two.role = 'leader';
      two.term = 2;
      two.commit = 2;
      checks.observe(two);
    },
  ],
  [
    'a committed entry that is on only one disk',
    'committed is never lost',
    ({ checks, one }) => {
      one.commit = 2;
      checks.observe(one);
    },
  ],
  [
    'a member that drops a committed entry',
    'committed is never lost',
    ({ checks, two }) => {
      two.log = [];
      two.commit = 1;
      two.durableIndex = 0;
      two.firstIndex = 1;
      Object.defineProperty(two, 'lastIndex', { get: () => 1 });
      two.log = [entry(1, 2)];
      checks.observe(two);
    },
  ],
  [
    'a durable entry that is lost in a restart',
    'committed is never lost',
    ({ checks, one }) => {
      checks.restarted('1');
      one.role = 'follower';
      one.log = one.log.slice(0, 1);
      checks.observe(one);
    },
  ],
  [
    'a follower that commits more than any leader',
    'state-machine safety',
    ({ checks, two, one }) => {
      two.log = [...one.log];
      two.commit = 2;
      checks.observe(two);
    },
  ],
  ['an applied entry that is not committed', 'state-machine safety', ({ checks }) => checks.applied('2', entry(2, 1))],
  [
    'an applied entry that is not on the member’s disk',
    'state-machine safety',
    ({ checks, one, two }) => {
      two.log = [...one.log];
      two.durableIndex = 2;
      checks.observe(two);
      one.commit = 2;
      checks.observe(one);
      two.durableIndex = 1;
      checks.applied('2', entry(2, 1, 'b'));
    },
  ],
  [
    'an applied entry that differs from the committed one',
    'state-machine safety',
    ({ checks }) => checks.applied('2', entry(1, 1, 'x')),
  ],
  [
    'an entry applied twice',
    'state-machine safety',
    ({ checks }) => {
      checks.applied('2', entry(1, 1, 'a'));
      checks.applied('2', entry(1, 1, 'a'));
    },
  ],
  [
    'a term that decreases',
    'nothing goes back',
    ({ checks, three }) => {
      three.term = 0;
      checks.observe(three);
    },
  ],
  [
    'a stale read',
    'linearizable reads',
    ({ checks }) => {
      checks.reads.begin('r');
      checks.reads.answered('r', 0);
    },
  ],
];

for (const [name, invariant, act] of broken) {
  void t.test(`RaftInvariants finds ${name}`, (t) => {
    t.throws(() => act(group()), { name: 'InvariantViolation', invariant });
    t.end();
  });
}

void t.test('RaftInvariants accepts correct runs', (t) => {
  const { checks, one, two, three } = group();
  Object.assign(two, { term: 2, vote: '2', role: 'candidate' });
  checks.observe(two);
  checks.sent(vote('3', '2', 2));
  Object.assign(three, { term: 2, vote: '2' });
  checks.observe(three);
  Object.assign(two, { role: 'leader' });
  two.log = [...two.log, entry(2, 2)];
  checks.observe(two);
  Object.assign(one, { term: 2, role: 'follower' });
  one.log = [...two.log];
  checks.observe(one);
  t.strictSame(one.termAt(2), 2, 'an uncommitted entry of a deposed leader is replaced');
  checks.restarted('3', true);
  Object.assign(three, { term: 0, vote: '', log: [] });
  checks.observe(three);
  checks.applied('1', entry(1, 1, 'a'));
  checks.reads.begin('r');
  checks.reads.answered('r', 1);
  t.equal(checks.maxCommitted, 1);
  t.end();
});
