import t from 'tap';
import { goDurationMs, goDurationText } from './go-duration.ts';

void t.test('goDurationMs reads only valid durations', (t) => {
  t.equal(goDurationMs('1h30m'), 5_400_000);
  t.equal(goDurationMs('1x'), undefined);
  t.equal(goDurationMs(`${'0'.repeat(100)}s`), undefined, 'too long');
  t.end();
});

void t.test('goDurationText writes durations as Go does', (t) => {
  const cases: [ms: number, text: string][] = [
    [0, '0s'],
    [900, '900ms'],
    [15_012, '15.012s'],
    [60_000, '1m0s'],
    [3_661_500, '1h1m1.5s'],
  ];
  for (const [ms, text] of cases) t.equal(goDurationText(ms), text);
  t.end();
});
