import t from 'tap';
import { textFilter } from './line-filter.ts';

void t.test('a pattern that Go accepts matches the same line', (t) => {
  const line = '{"level":"error"} [ERROR] kube-system a:b Ü';
  const patterns = ['{"level":"error"', 'kube\\-system', '\\"level\\"', '\\[ERROR]', 'a\\:b', '\\p{Lu}$'];
  for (const text of patterns) t.strictSame([line, 'other'].map(textFilter({ include: [text] })), [true, false], text);
  t.throws(() => textFilter({ exclude: ['('] }), /--exclude is not a regular expression/);
  t.end();
});
