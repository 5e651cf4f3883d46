import t from 'tap';
import { chooseBackend } from './choose-backend.ts';

const order = (failures: number[], turn: number): number[] => {
  const backends = failures.map((count, index) => ({ failures: count, index }));
  return chooseBackend(backends, turn).map((backend) => backend.index);
};

void t.test('chooseBackend prefers healthy backends and spreads connections', (t) => {
  t.strictSame(order([0, 3, 0], 1), [2, 0, 1], 'the example in the comment on chooseBackend');
  t.strictSame(order([0, 0, 0], 0), [0, 1, 2]);
  t.strictSame(order([0, 0, 0], 4), [1, 2, 0]);
  t.strictSame(order([5, 2, 9], 7), [1, 0, 2], 'all failing: fewest failures first');
  t.strictSame(order([], 3), []);
  t.end();
});
