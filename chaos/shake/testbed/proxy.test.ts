import t from 'tap';
import { distinctHeaders } from './proxy.ts';

void t.test('distinctHeaders lists the values of a repeated header separately', async (t) => {
  t.strictSame(distinctHeaders(['Impersonate-Group', 'a', 'accept', 'x, y', 'impersonate-group', 'b']), {
    'impersonate-group': ['a', 'b'],
    accept: ['x, y'],
  });
});
