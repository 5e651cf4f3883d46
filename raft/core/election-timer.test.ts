import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CheckedGroup } from './testing/checked-group.ts';

const electionTicks = 20;

void t.test('a member that cannot campaign refuses pre-votes for only one election timeout', (t) => {
  for (let seed = 0; seed < 10; seed++) {
    const group = new CheckedGroup(seededRandom(seed), 2, 1, { electionTicks });
    group.member('1').node.campaign('test');
    group.settle();
    const { term } = group.member('1').node;
    const { node } = group.member('3');
    const hearLeader = (): unknown => node.step({ type: 'heartbeat', from: '1', to: '3', term });
    hearLeader();
    // member 3 may have become a voter without knowing it, so a candidate can depend on its vote
    const isRefused = (): boolean => {
      node.step({ type: 'pre-vote', from: '2', to: '3', term: term + 1, index: 100, logTerm: term });
      group.takeReady('3');
      group.completeWrite('3');
      return group.network.splice(0).some(({ type, reject }) => type === 'pre-vote-resp' && reject);
    };
    let refusedTicks = 0;
    for (let tick = 0; tick < 5 * electionTicks; tick++) {
      if (isRefused()) refusedTicks++;
      node.tick();
    }
    t.equal(refusedTicks, electionTicks, `seed ${seed}`);
    t.equal(node.leader, '', 'it no longer names the silent leader');
    hearLeader();
    t.ok(isRefused(), 'a heartbeat starts a new lease');
  }
  t.end();
});
