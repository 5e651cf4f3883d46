import t from 'tap';
import { limitHeldBytes } from './limit-held-bytes.ts';

function closedOf(...mebibytes: number[]): number[] {
  const closed: number[] = [];
  limitHeldBytes(
    mebibytes,
    (size) => size * 2 ** 20,
    (size) => closed.push(size),
  );
  return closed;
}

void t.test('limitHeldBytes closes the largest connections until the others hold at most 1 GiB', async (t) => {
  t.strictSame(closedOf(1000, 0, 24), []);
  t.strictSame(closedOf(700, 1, 500, 600, 0, 400), [600, 700]);
});
