import t from 'tap';
import { splitUri } from './split-uri.ts';

void t.test('splitUri splits only at the first question mark', (t) => {
  t.strictSame(splitUri('/a'), { path: '/a', query: undefined });
  t.strictSame(splitUri('/a?'), { path: '/a', query: '' });
  t.strictSame(splitUri('/a?b=c?d&e=?'), { path: '/a', query: 'b=c?d&e=?' });
  t.end();
});
