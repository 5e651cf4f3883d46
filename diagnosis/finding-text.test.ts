import t from 'tap';
import type { Finding } from './diagnosis.ts';
import { findingTexts } from './finding-text.ts';

const job = (name: string, cause: string): Finding => ({
  kind: 'Job',
  namespace: '',
  name,
  severity: 'broken',
  what: `is refused by a ${cause}`,
  why: `"${name}-x" is forbidden`,
  advice: '',
  since: '',
  isCauseKnown: true,
  isGuess: false,
  affected: [],
  events: [],
});

void t.test('many findings with one cause are printed as one', async (t) => {
  const queue = Array.from({ length: 1000 }, (_, i) => job(`j${i}`, 'quota'));
  t.strictSame(findingTexts([job('a', 'webhook'), ...queue, job('b', 'webhook')], 0), [
    '✗ job/a is refused by a webhook\n    Why:     "a-x" is forbidden',
    '✗ job/b is refused by a webhook\n    Why:     "b-x" is forbidden',
    '✗ job/j0 is refused by a quota\n    Why:     "j0-x" is forbidden\n    Also:    job/j1, job/j2, job/j3, job/j4, job/j5 and 994 more',
  ]);
  t.equal(
    findingTexts(
      queue.map((each) => ({ ...each, why: `no image ${each.name}` })),
      0,
    ).length,
    1000,
  );
  t.equal(
    findingTexts(
      queue.map((each) => ({ ...each, isCauseKnown: false })),
      0,
    ).length,
    1000,
  );
});

void t.test('a finding lists an affected object of the same name in another namespace', async (t) => {
  const named = (namespace: string) => ({ kind: 'Service', namespace, name: 'db' });
  const finding = { ...job('db', 'quota'), ...named('data'), affected: [named('data'), named('shop')] };
  t.match(findingTexts([finding], 0)[0], /Affects: service\/db in shop$/);
});
