import t from 'tap';
import { goDurationMs, goDurationText } from './go-duration.ts';

void t.test('goDurationMs reads only valid durations', (t) => {
  t.equal(goDurationMs('1h30m'), 5_400_000);
  t.equal(goDurationMs('+5s'), 5000);
  t.equal(goDurationMs('+0'), 0);
  t.equal(goDurationMs('1000\u00b5s1000\u03bcs'), 2, 'the micro sign and the Greek mu');
  for (const text of ['1x', '+', '++5s', '-5s', '1m+5s']) t.equal(goDurationMs(text), undefined, text);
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
