import t from 'tap';
import { sleep } from '../../base/clock.ts';
import type { LeaderRecord } from './types.ts';
import { eventually } from '../../testing/eventually.ts';
import { startGroup, type ToyGroup, type ToyNode } from './testing/toy-group.ts';
import { kindOfReason } from './leadership/leader-history.ts';

const electionMs = 500;

interface Case {
  readonly name: string;
  /** the reason for the change, as the former followers report it */
  readonly reason: RegExp;
  /** the reason that the old leader reports, if it survives */
  readonly own?: RegExp;
  readonly happens: (group: ToyGroup, leader: ToyNode) => Promise<void> | void;
}

const cases: readonly Case[] = [
  {
    name: 'its process dies',
    reason: /^peer connection closed$/,
    happens: (group, leader) => group.crash(leader.id),
  },
  {
    name: 'it goes silent (a pause or a partition)',
    reason: /^election timeout$/,
    own: /^quorum lost$/,
    happens(group, leader) {
      group.drop = (from, to) => from === leader.id || to === leader.id;
    },
  },
  {
    name: 'it transfers leadership',
    reason: /^leadership transfer: for a test$/,
    own: /^leadership transfer: for a test$/,
    happens: (group, leader) => leader.member.transferLeadership(group.follower().id, 30_000, 'for a test'),
  },
  {
    name: 'its disk hangs',
    reason: /^leadership transfer: disk stuck for \d+ ms$/,
    own: /^leadership transfer: disk stuck for \d+ ms$/,
    happens(group, leader) {
      group.diskFault = (id, operation) => (id === leader.id && operation === 'fdatasync' ? sleep(4000) : undefined);
      leader.member.propose(Buffer.from('waits for the disk'));
    },
  },
];

const of = (node: ToyNode): readonly LeaderRecord[] => node.member.status().recentLeaderChanges;

for (const { name, reason, own, happens } of cases) {
  void t.test(`a leader is replaced when ${name}, and all running members report the reason`, async (t) => {
    const group = await startGroup(t, 3, { electionMs });
    const leader = await group.leader();
    await group.write(leader, 'before');
    await group.agreeOn('before');
    // on a busy machine there may have been earlier elections, so only later terms count
    const { term } = leader.member.status();
    const started = performance.now();
    await happens(group, leader);
    const others = [...group.live.values()].filter(({ id }) => id !== leader.id);
    const successor = await eventually('another leader', () =>
      others.find(({ member }) => member.status().role === 'leader'),
    );
    const tookMs = performance.now() - started;
    for (const node of others) {
      const isExpected = (r: LeaderRecord): boolean => r.term > term && r.leader !== '' && reason.test(r.reason);
      const last = await eventually('the change is reported', () => of(node).find(isExpected));
      const kind = kindOfReason(last.reason);
      const won = of(node).filter((r) => r.leader === node.id && kindOfReason(r.reason) === kind);
      t.equal(node.member.status().leaderChangesByReason.get(kind), won.length, 'only the new leader counts it');
    }
    if (own !== undefined) {
      await eventually(
        'the old leader reports the reason',
        () => of(leader).some((r) => own.test(r.reason)) || undefined,
      );
    }
    t.comment(`another leader after ${Math.round(tookMs)} ms`);
    await group.write(successor, 'after');
    group.diskFault = undefined;
  });
}

void t.test('the leader stays if only a follower’s disk is stuck, or if all disks are equally slow', async (t) => {
  const group = await startGroup(t, 3, { electionMs });
  const leader = await group.leader();
  await group.write(leader, 'before');
  const follower = group.follower();
  const changes = leader.member.status().leaderChanges;
  group.diskFault = (id, operation) => (id === follower.id && operation === 'fdatasync' ? sleep(1200) : undefined);
  await group.write(leader, 'with one slow follower');
  await sleep(1300);
  group.diskFault = (_, operation) => (operation === 'fdatasync' ? sleep(1200) : undefined);
  await group.write(leader, 'with three slow disks');
  t.equal(leader.member.status().leaderChanges, changes);
  t.equal(leader.member.status().role, 'leader');
});

void t.test('kindOfReason drops a reason’s details, and maps unknown reasons to "other"', (t) => {
  t.equal(kindOfReason('leadership transfer: disk stuck for 1000 ms'), 'leadership transfer');
  t.equal(kindOfReason('quorum lost'), 'quorum lost');
  t.equal(kindOfReason('whatever a peer may say'), 'other');
  t.end();
});
