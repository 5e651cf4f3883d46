import t from 'tap';
import { reconfigFault } from './reconfig-check.ts';
import type { MemberChange } from '../state-machine/member-change.ts';

/**
 * Builds a cluster view from a short notation. A letter names a member (`A` is the local one; lowercase is a learner).
 * Its digit means: 3 = connected for a long time, 2 = just connected, 1 = started but not connected, 0 = never started.
 */
function view(text: string) {
  const parts = text.split(' ').map((part) => [part[0]!.toLowerCase(), part[0]!, Number(part[1])] as const);
  const levels = new Map(parts.map(([id, , level]) => [id, level]));
  return {
    id: 'a',
    members: new Map(
      parts.map(([id, letter, level]) => [
        id,
        { name: level > 0 ? id : '', peerUrls: [], clientUrls: [], learner: letter === id },
      ]),
    ),
    connectedMs: (id: string) => ({ 3: 60_000, 2: 100 })[levels.get(id) ?? 0],
    healthyAfterMs: 5000,
  };
}

const voter: MemberChange = { kind: 'add', id: 'z', peerUrls: ['http://z:1'] };
const learner: MemberChange = { ...voter, learner: true };
const remove = (id: string): MemberChange => ({ kind: 'remove', id });
const promote = (id: string): MemberChange => ({ kind: 'promote', id });

const cases: readonly [string, string, MemberChange, string | undefined][] = [
  ['adding a second voter to a cluster of one', 'A3', voter, undefined],
  ['adding a third voter while the second has not started', 'A3 B0', voter, 'not-enough-started'],
  ['adding a fourth voter to three healthy ones', 'A3 B3 C3', voter, undefined],
  ['adding a fourth voter while one of three is down', 'A3 B3 C1', voter, 'unhealthy-cluster'],
  ['adding a learner while one of three is down', 'A3 B3 C1', learner, 'unhealthy-cluster'],
  ['adding a learner while one of four is down', 'A3 B3 C3 D1', learner, undefined],
  ['adding a voter while one of five is down', 'A3 B3 C3 D3 E1', voter, undefined],
  ['adding a learner while two of five are down', 'A3 B3 C3 D1 E1', learner, 'unhealthy-cluster'],
  ['adding a learner just after a voter has reconnected', 'A3 B3 C2', learner, 'unhealthy-cluster'],
  ['adding a learner while another learner is down', 'A3 B3 c1', learner, undefined],
  ['adding a learner while a voter never started', 'A3 B3 C0', learner, 'unhealthy-cluster'],
  ['removal of the last voter', 'A3', remove('a'), 'not-enough-started'],
  ['removal of the last voter if a learner remains', 'A3 b3', remove('a'), 'not-enough-started'],
  ['removal of the dead voter of three', 'A3 B3 C1', remove('c'), undefined],
  ['removal of a live voter while one of three is dead', 'A3 B3 C1', remove('b'), 'unhealthy-cluster'],
  ['self-removal while one of three voters is dead', 'A3 B3 C1', remove('a'), 'unhealthy-cluster'],
  ['removal of one of three healthy voters', 'A3 B3 C3', remove('b'), undefined],
  ['self-removal among three healthy voters', 'A3 B3 C3', remove('a'), undefined],
  ['removal of one of two healthy voters', 'A3 B3', remove('b'), undefined],
  ['removal of the only started voter of three', 'A3 B0 C0', remove('a'), 'not-enough-started'],
  ['removal of a learner, even while most voters are down', 'A3 B1 C1 d3', remove('d'), undefined],
  ['removal of an unknown member', 'A3 B3 C3', remove('x'), undefined],
  ['promotion in a cluster of one', 'A3 b3', promote('b'), undefined],
  ['promotion with two healthy voters', 'A3 B3 c3', promote('c'), undefined],
  ['promotion while most voters never started', 'A3 B0 C0 d3', promote('d'), 'not-enough-started'],
  ['new URLs are always allowed', 'A3 B1 C1', { kind: 'update', id: 'b', peerUrls: ['http://b:2'] }, undefined],
];

for (const [name, members, change, expected] of cases) {
  void t.test(`strict reconfiguration check: ${name}`, (t) => {
    t.equal(reconfigFault(view(members), change), expected);
    t.end();
  });
}
