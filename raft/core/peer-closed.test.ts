import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CheckedGroup } from './testing/checked-group.ts';

const heartbeatTicks = 10;
const electionTicks = 100;

/** Returns the ticks from the leader's death until a new leader is elected. All members see the connection close. */
function ticksWithoutLeader(seed: number, size: number): number {
  const group = new CheckedGroup(seededRandom(seed), size, 0, { heartbeatTicks, electionTicks });
  group.member('1').node.campaign('test');
  group.settle();
  const others = group.ids.filter((id) => id !== '1');
  for (const id of others) group.cut.add(`1>${id}`).add(`${id}>1`);
  for (const id of others) group.member(id).node.peerClosed('1');
  for (let tick = 1; tick < electionTicks; tick++) {
    for (const id of others) {
      group.member(id).node.tick();
      // Messages and writes of this tick arrive in the next one, as on a slow network and disk.
      group.takeReady(id);
      group.completeWrite(id);
    }
    const inFlight = group.network.length;
    for (let i = 0; i < inFlight; i++) group.deliver(0);
    if (others.some((id) => group.member(id).node.status().role === 'leader')) return tick;
  }
  return electionTicks;
}

for (const size of [3, 5]) {
  void t.test(
    `a group of ${size} replaces a killed leader within three heartbeat intervals, and typically within one`,
    (t) => {
      const ticks = Array.from({ length: 300 }, (_, seed) => ticksWithoutLeader(seed, size)).sort((a, b) => a - b);
      const median = ticks[150]!;
      const worst = ticks.at(-1)!;
      t.ok(median <= heartbeatTicks, `median ${median} ticks`);
      t.ok(worst <= 3 * heartbeatTicks, `worst ${worst} ticks`);
      t.end();
    },
  );
}

void t.test('one broken connection does not depose a leader', (t) => {
  for (let seed = 0; seed < 100; seed++) {
    const group = new CheckedGroup(seededRandom(seed), 3, 0, { heartbeatTicks, electionTicks });
    group.member('1').node.campaign('test');
    group.settle();
    group.cut.add('1>2').add('2>1');
    for (let tick = 0; tick < 5 * electionTicks; tick++) {
      if (tick % 37 === 0) group.member('2').node.peerClosed('1');
      for (const id of group.ids) group.member(id).node.tick();
      group.settle();
    }
    t.hasStrict(group.member('1').node.status(), { role: 'leader', term: 2 }, `seed ${seed}`);
    t.equal(group.member('2').node.status().term, 2);
  }
  t.end();
});

void t.test('a leader does not choose a stopped follower as its successor, even if its log is the longest', (t) => {
  const group = new CheckedGroup(seededRandom(1), 5, 0, { heartbeatTicks, electionTicks });
  const { node } = group.member('1');
  node.campaign('test');
  group.settle();
  group.cut.add('3>1').add('4>1').add('5>1');
  node.propose(Uint8Array.of(1));
  group.settle();
  t.equal(node.bestSuccessor(), '2');
  node.peerClosed('2');
  t.equal(node.bestSuccessor(), '3');
  t.end();
});

void t.test('an idle leader does not choose a follower that has just stopped as its successor', (t) => {
  const group = new CheckedGroup(seededRandom(1), 5, 0, { heartbeatTicks, electionTicks });
  const { node } = group.member('1');
  node.campaign('test');
  group.settle();
  group.cut.add('1>2').add('2>1');
  node.peerClosed('2');
  node.transferLeadership(node.bestSuccessor());
  group.settle();
  t.equal(node.leader, '3');
  t.end();
});
