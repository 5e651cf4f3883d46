import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { seededRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startGroup } from '../testing/toy-group.ts';
import { PeerLinks } from './peer-links.ts';

void t.test('a leader knows how long a peer has been silent', (t) => {
  const links = new PeerLinks(systemClock);
  const tick = (count: number, leads = true): void => {
    for (let i = 0; i < count; i++) links.onTick(leads);
  };
  links.heard('b');
  tick(100, false);
  t.equal(links.silentTicks('b'), undefined, 'a follower cannot tell: followers do not message each other');
  tick(5);
  t.equal(links.silentTicks('b'), undefined, 'just after an election, the peer may still be about to answer');
  links.heard('b');
  tick(10);
  t.equal(links.silentTicks('b'), 10);
  t.equal(links.silentTicks('c'), 14, 'a peer that never answered is silent since this member became leader');
  tick(1, false);
  t.equal(links.silentTicks('b'), undefined, 'this member is no longer the leader');
  t.end();
});

void t.test('a peer that dialled in stays connected, even if later lists of peers omit it', async (t) => {
  const group = await startGroup(t, 4);
  const [lagging, ...others] = [...group.live.values()].map(({ member }) => member);
  for (const member of [lagging!, ...others]) member.setPeers([]);
  for (const member of others) member.setPeers(group.addresses());
  const unconnected = () => others.map(({ id }) => id).filter((id) => lagging!.connectedMs(id) === undefined);
  await eventually('the member dials back', () => unconnected().length === 0);

  const random = seededRandom(1);
  for (let round = 0; round < 20; round++) {
    lagging!.setPeers(group.addresses().filter(() => random.below(2) === 0));
    t.strictSame(unconnected(), [], `list ${round}`);
  }
});
