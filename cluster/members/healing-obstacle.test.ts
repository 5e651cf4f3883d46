import t from 'tap';
import { healingObstacle, type MemberView } from './healing-obstacle.ts';

/**
 * Takes a letter for each member: `L` leader, `f` follower, `o` follower in an old term, `n` follower with no leader,
 * `d` damaged, `s` stopped, `j` a joining learner.
 */
function obstacleOf(letters: string, alarms: string[] = []): string | undefined {
  const all = letters.split('').map((letter, i) => ({ letter, name: `r${i + 1}` }));
  const members = all.map(({ letter, name }) => ({
    id: name,
    name,
    peerUrls: [],
    clientUrls: [],
    learner: letter === 'j',
  }));
  const views = all
    .filter(({ letter }) => !'ds'.includes(letter))
    .map(({ letter, name }): MemberView => ({
      name,
      role: letter === 'L' ? 'leader' : 'follower',
      term: letter === 'o' ? 1 : 2,
      errors: letter === 'n' ? ['etcdserver: no leader'] : alarms,
      members,
    }));
  const damaged = all.filter(({ letter }) => letter === 'd').map(({ name }) => name);
  return healingObstacle(views, damaged);
}

const cases: Record<string, string | undefined> = {
  Lfd: undefined,
  Lffdd: undefined,
  Lfffddd: undefined,
  fsd: 'the other replicas have no leader',
  Ldd: 'only 1 of 3 members are healthy',
  Lnd: 'only 1 of 3 members are healthy',
  Lod: 'only 1 of 3 members are healthy',
  Ldj: 'only 1 of 2 members are healthy',
  Lfddd: 'only 2 of 5 members are healthy',
  Lffsd: 'the store accepts no new member without r4 being healthy',
};

void t.test('healingObstacle requires that a majority of all voters is healthy, and that no alarm is active', (t) => {
  for (const [letters, obstacle] of Object.entries(cases)) t.equal(obstacleOf(letters), obstacle, letters);
  t.equal(obstacleOf('Lfd', ['memberID:1 alarm:CORRUPT']), 'the store reports memberID:1 alarm:CORRUPT');
  t.end();
});
