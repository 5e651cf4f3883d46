import t from 'tap';
import { ReplicaWitness } from './replica-witness.ts';

const cases = [
  { name: 'an earlier process of this replica', holder: 'replica-1_a', gone: true },
  { name: 'a replica that sent a message recently', holder: 'replica-2_a', isUp: true, silentMs: 300, gone: false },
  { name: 'connected, and this replica is only a store follower', holder: 'replica-2_a', isUp: true, gone: false },
  { name: 'a replica that has been silent too long', holder: 'replica-2_a', isUp: true, silentMs: 3500, gone: true },
  { name: 'a replica whose process has ended', holder: 'replica-2_a', hasEnded: true, gone: true },
  { name: 'a replica that is disconnected but still running', holder: 'replica-2_a', silentMs: 900, gone: false },
  { name: 'a process that is not a replica', holder: 'my-laptop_a', hasEnded: true, gone: false },
  { name: 'named without the suffix that identifies the process', holder: 'replica-2', hasEnded: true, gone: false },
];

const witness = (
  { isUp = false, silentMs, hasEnded = false }: { isUp?: boolean; silentMs?: number; hasEnded?: boolean },
  leader = (): string => 'a',
): ReplicaWitness =>
  new ReplicaWitness({
    own: 'replica-1',
    replicas: ['replica-1', 'replica-2', 'replica-3'],
    silentMsMax: 3500,
    member: { leader, linkTo: () => ({ isUp, silentMs }) },
    hasEnded: () => hasEnded,
  });

for (const { name, holder, gone, ...known } of cases) {
  void t.test(`a Lease is ${gone ? 'free' : 'taken'} if its holder is ${name}`, (t) => {
    t.equal(witness(known).isGone(holder), gone);
    t.end();
  });
}

void t.test('a replica counts as cut off after two consecutive checks find no store leader', (t) => {
  let leader = '';
  const own = witness({}, () => leader);
  const looks = ['a', '', 'b', '', '', 'b'].map((now) => {
    leader = now;
    return own.isCutOff();
  });
  t.strictSame(looks, [false, false, false, false, true, false]);
  t.end();
});
