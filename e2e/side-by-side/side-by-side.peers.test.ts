import t from 'tap';
import { compareControllers } from './compare.ts';
import { realPartsMissing } from './mixed-cluster.ts';

t.setTimeout(1_200_000); // only catches hangs; busy machines are slow

void t.test(
  'our controllers reach the same state as the upstream controllers',
  { skip: realPartsMissing },
  async (t) => {
    const found = await compareControllers({ seed: 11, steps: 10, nodes: 2, print: (line) => t.comment(line) });
    t.strictSame(found, []);
  },
);
