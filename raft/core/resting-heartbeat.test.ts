import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CheckedGroup } from './testing/checked-group.ts';

const config = { heartbeatTicks: 4, restingHeartbeatTicks: 10, electionTicks: 40, random: () => 15 };

/** Returns an idle Raft group of three members, with member 1 as the leader. */
function settled(change: Partial<typeof config> = {}): CheckedGroup {
  const group = new CheckedGroup(seededRandom(1), 3, 0, { ...config, ...change });
  group.member('1').node.campaign('test');
  group.settle();
  return group;
}

/** Returns the ticks at which the leader sends heartbeats. The other members do not tick. */
function heartbeatTicks(group: CheckedGroup, ticks: number, answered = true): number[] {
  const { node } = group.member('1');
  const sentAt: number[] = [];
  for (let tick = 1; tick <= ticks; tick++) {
    node.tick();
    group.takeReady('1');
    if (group.network.some(({ type }) => type === 'heartbeat')) sentAt.push(tick);
    if (answered) group.settle();
    else group.network = [];
  }
  return sentAt;
}

void t.test('a leader with up-to-date followers sends a heartbeat every restingHeartbeatTicks', (t) => {
  t.strictSame(heartbeatTicks(settled(), 40), [10, 20, 30, 40]);
  t.end();
});

void t.test('a leader sends a heartbeat every heartbeatTicks while a member lacks an entry or a read waits', (t) => {
  const behind = settled();
  behind.cut.add('1>3').add('3>1');
  behind.member('1').node.propose(Uint8Array.of(1));
  behind.settle();
  t.strictSame(heartbeatTicks(behind, 12), [4, 8, 12], 'one follower is cut off');
  behind.cut.clear();
  heartbeatTicks(behind, 4);
  t.strictSame(heartbeatTicks(behind, 20), [10, 20], 'the follower has caught up');

  const reading = settled();
  reading.read('1');
  reading.takeReady('1');
  reading.network = []; // the heartbeats of the read are lost
  t.strictSame(heartbeatTicks(reading, 8, false), [4, 8]);
  t.end();
});

void t.test('heartbeatAhead: an idle leader sends its heartbeat early, and a busy one does not', (t) => {
  const group = settled();
  const { node } = group.member('1');
  const sendsAhead = (): boolean => {
    node.heartbeatAhead();
    group.takeReady('1');
    return group.network.some(({ type }) => type === 'heartbeat');
  };
  for (let tick = 0; tick < 6; tick++) node.tick();
  t.ok(sendsAhead());
  group.settle();
  t.notOk(sendsAhead(), 'no early heartbeat right after the previous one');
  t.strictSame(heartbeatTicks(group, 20), [10, 20], 'the early heartbeat restarts the interval');
  group.cut.add('1>3').add('3>1');
  node.propose(Uint8Array.of(1));
  group.settle();
  t.notOk(sendsAhead(), 'no early heartbeat while a follower lacks an entry');
  t.end();
});

void t.test('heartbeatAhead neither makes an isolated leader step down nor keeps it from doing so', (t) => {
  const group = settled();
  const { node } = group.member('1');
  for (const id of ['2', '3']) group.cut.add(`1>${id}`).add(`${id}>1`);
  let ticks = 0;
  for (; node.role === 'leader' && ticks < 200; ticks++) {
    if (ticks % 10 === 5) node.heartbeatAhead();
    t.equal(node.role, 'leader');
    node.tick();
    group.takeReady('1');
  }
  t.ok(ticks > config.electionTicks && ticks <= 2 * config.electionTicks, `${ticks} ticks`);
  t.end();
});

void t.test('an isolated leader steps down equally fast whether idle or busy', (t) => {
  const ticksUntilDown = (restingHeartbeatTicks: number): number => {
    const group = settled({ restingHeartbeatTicks });
    const { node } = group.member('1');
    for (const id of ['2', '3']) group.cut.add(`1>${id}`).add(`${id}>1`);
    for (let tick = 1; tick <= 200; tick++) {
      node.tick();
      group.takeReady('1');
      if (node.role !== 'leader') return tick;
    }
    return Infinity;
  };
  t.equal(ticksUntilDown(10), ticksUntilDown(4));
  t.ok(ticksUntilDown(10) <= 2 * config.electionTicks);
  t.end();
});

for (const { name, lost, reason, role } of [
  { name: 'all messages', lost: ['app', 'heartbeat'], reason: 'quorum lost', role: 'leader' },
  { name: 'only appends', lost: ['app'], reason: 'entries reach no majority', role: 'follower' },
]) {
  void t.test(`a busy leader that loses ${name} right after a quorum check steps down with "${reason}"`, (t) => {
    const group = settled();
    const member = group.member('1');
    const { node } = member;
    heartbeatTicks(group, config.electionTicks);
    node.propose(Uint8Array.of(1));
    group.check(member);
    const reasons: string[] = [];
    for (let tick = 0; tick < 3 * config.electionTicks && node.role === 'leader'; tick++) {
      node.tick();
      const { messages, leaderChanges } = member.takeReady();
      reasons.push(...leaderChanges.map((change) => change.reason));
      for (const message of messages) if (!lost.includes(message.type)) group.member(message.to).node.step(message);
      for (const id of ['2', '3']) group.takeReady(id);
      while (group.network.length > 0) group.deliver(0);
    }
    t.strictSame(reasons, [reason]);
    group.restart('2');
    node.campaign('test');
    group.settle();
    t.equal(node.role, role, 'it abstains from the next election only after a stall');
    t.end();
  });
}
