import t from 'tap';
import type { Finding } from './diagnosis.ts';
import { findingTexts } from './finding-text.ts';

const job = (name: string, why: string): Finding => ({
  kind: 'Job',
  namespace: '',
  name,
  severity: 'broken',
  what: 'cannot create pods',
  why,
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
    '✗ job/a cannot create pods\n    Why:     webhook',
    '✗ job/b cannot create pods\n    Why:     webhook',
    '✗ job/j0 cannot create pods\n    Why:     quota\n    Also:    job/j1, job/j2, job/j3, job/j4, job/j5 and 994 more',
  ]);
});
