import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CheckedGroup } from './testing/checked-group.ts';

void t.test('the role and hasReady stay unchanged until ticksAtRest ticks have passed', (t) => {
  let rests = 0;
  for (let seed = 0; seed < 60; seed++) {
    const random = seededRandom(seed);
    const group = new CheckedGroup(random, 3, 0, { heartbeatTicks: 4, restingHeartbeatTicks: 10, electionTicks: 40 });
    const anyId = (): string => group.ids[random.below(3)]!;
    group.member('1').node.campaign('test');
    group.settle();
    for (let step = 0; step < 200; step++) {
      if (random.below(10) === 0) group.member(anyId()).node.peerClosed(anyId());
      if (random.below(20) === 0) group.cut.add(`${anyId()}>${anyId()}`);
      if (random.below(20) === 0) group.cut.clear();
      const id = anyId();
      const { node } = group.member(id);
      const { ticksAtRest, role } = node;
      const hadReady = node.hasReady();
      for (let tick = 1; tick < ticksAtRest; tick++, rests++) {
        node.tick();
        if (node.hasReady() !== hadReady || node.role !== role)
          t.fail(`seed ${seed}, step ${step}: tick ${tick} of ${ticksAtRest}`);
      }
      node.tick();
      if (random.below(3) > 0) group.settle();
    }
  }
  t.ok(rests > 10_000, `${rests} ticks with nothing to do`);
  t.end();
});
