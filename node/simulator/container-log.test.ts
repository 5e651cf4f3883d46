import t from 'tap';
import { criLogLine } from './container-log.ts';

void t.test('each line of a multi-line text gets the CRI prefix', async (t) => {
  t.equal(criLogLine('T', 'stdout', 'set -e\n\nserve'), 'T stdout F set -e\nT stdout F \nT stdout F serve\n');
});
