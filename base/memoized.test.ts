import t from 'tap';
import { memoized } from './memoized.ts';

void t.test('memoized computes each result once, even undefined, and clears a full cache', async (t) => {
  const asked: number[] = [];
  const half = memoized(2, (number: number) => {
    asked.push(number);
    return number % 2 === 0 ? number / 2 : undefined;
  });
  t.strictSame([4, 3, 4, 3].map(half), [2, undefined, 2, undefined]);
  t.strictSame(asked, [4, 3]);
  t.strictSame([6, 6, 4].map(half), [3, 3, 2]);
  t.strictSame(asked, [4, 3, 6, 4]);
});

void t.test('memoized does not cache an error', async (t) => {
  let calls = 0;
  const failsOnce = memoized(2, (key: string) => {
    if (calls++ === 0) throw new Error('not yet');
    return key;
  });
  t.throws(() => failsOnce('a'), /not yet/);
  t.equal(failsOnce('a'), 'a');
});
