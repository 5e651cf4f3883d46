import t from 'tap';
import type { Finding } from './diagnosis.ts';
import { findingTexts } from './finding-text.ts';

const job = (name: string, cause: string): Finding => ({
  kind: 'Job',
  namespace: '',
  name,
  severity: 'broken',
  what: `is refused by a ${cause}`,
  why: `pod of ${name}`,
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
    '✗ job/a is refused by a webhook\n    Why:     pod of a',
    '✗ job/b is refused by a webhook\n    Why:     pod of b',
    '✗ job/j0 is refused by a quota\n    Why:     pod of j0\n    Also:    job/j1, job/j2, job/j3, job/j4, job/j5 and 994 more',
  ]);
  t.equal(
    findingTexts(
      queue.map((each) => ({ ...each, isCauseKnown: false })),
      0,
    ).length,
    1000,
  );
});
