import t from 'tap';
import { distinctHeaders } from './proxy.ts';

void t.test('distinctHeaders keeps the values of a repeated header apart', async (t) => {
  t.strictSame(distinctHeaders(['Impersonate-Group', 'a', 'accept', 'x, y', 'impersonate-group', 'b']), {
    'impersonate-group': ['a', 'b'],
    accept: ['x, y'],
  });
});
