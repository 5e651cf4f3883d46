import t from 'tap';
import { durationBounds, DurationHistogram } from './duration-histogram.ts';

void t.test('DurationHistogram has inclusive upper bounds, and an overflow bucket above the last bound', (t) => {
  const histogram = new DurationHistogram();
  for (const ms of [0, 1, 1.5, 2, 8192, 8193]) histogram.observe(ms);
  t.strictSame(durationBounds.slice(0, 3), [0.001, 0.002, 0.004]);
  t.strictSame([histogram.counts[0], histogram.counts[1], histogram.counts[13], histogram.counts[14]], [2, 2, 1, 1]);
  t.equal(histogram.count, 6);
  t.equal(histogram.sum.toFixed(4), '16.3895');
  t.end();
});
