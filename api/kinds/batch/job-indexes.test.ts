import t from 'tap';
import { overlapOf } from './job-indexes.ts';

void t.test('overlapOf returns the first index that is in both sets', async (t) => {
  for (const [a, b, expected] of [
    ['0,2,4', '1,3,5', undefined],
    ['0-3', '', undefined],
    ['0,2,7-9', '1,3,4,8', 8],
    ['1-3,6', '3-6', 3],
    ['0-9', '4,6', 4],
    ['x,5', '1,5', 5],
  ] as const) {
    t.strictSame([overlapOf(a, b, 10), overlapOf(b, a, 10)], [expected, expected], `${a} and ${b}`);
  }
});
