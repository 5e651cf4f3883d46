import t from 'tap';
import { textFilter } from './line-filter.ts';

void t.test('a pattern means what it does in Go, or is refused', (t) => {
  const line = '{"level":"error"} [ERROR] kube-system a:b Ü';
  const patterns = ['{"level":"error"', 'kube\\-system', '\\"level\\"', '\\[ERROR]', 'a\\:b', '\\p{Lu}$'];
  for (const text of patterns) t.strictSame([line, 'other'].map(textFilter({ include: [text] })), [true, false], text);
  for (const text of ['(', '[[:digit:]]+', '\\pL', '\\Aabc', 'abc\\z', '\\x{41}'])
    t.throws(() => textFilter({ exclude: [text] }), /--exclude is not a regular expression/, text);
  t.end();
});
