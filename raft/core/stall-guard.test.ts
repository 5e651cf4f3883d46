// Rule: members whose entries reach nobody cannot keep a sound majority from leading, even if they campaign sooner.
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CheckedGroup } from './testing/checked-group.ts';

const electionTicks = 10;
const stalled = ['1', '2'];

/** Returns the election timeouts until a sound member leads. The sound members' clocks run at half speed. */
function timeoutsUntilSoundLeader(seed: number): number {
  const config = { heartbeatTicks: 1, electionTicks, checkQuorum: true, preVote: true };
  const group = new CheckedGroup(seededRandom(seed), 5, 0, config);
  const sound = group.ids.filter((id) => !stalled.includes(id));
  for (let tick = 0; tick < 200 * electionTicks; tick++) {
    for (const id of tick % 2 === 0 ? group.ids : stalled) group.member(id).node.tick();
    for (let round = 0; round < 4; round++) {
      for (const id of group.ids) {
        group.takeReady(id);
        group.completeWrite(id);
      }
      while (group.network.length > 0) {
        const { type, from } = group.network[0]!;
        if (type === 'app' && stalled.includes(from)) group.network.shift();
        else group.deliver(0);
      }
    }
    if (sound.some((id) => group.member(id).node.status().role === 'leader')) return tick / electionTicks;
  }
  return Infinity;
}

void t.test('two stalled members do not pass the leadership back and forth', (t) => {
  const worst = Math.max(...Array.from({ length: 50 }, (_, seed) => timeoutsUntilSoundLeader(seed)));
  t.ok(worst <= 14, `at worst ${worst} election timeouts`);
  t.end();
});
