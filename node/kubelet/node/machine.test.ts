import t from 'tap';
import { readMachine } from './machine.ts';

void t.test('a node’s architecture has the name that images use', async (t) => {
  t.intercept(process, 'arch', { value: 'ppc64' });
  t.equal((await readMachine('.')).architecture, 'ppc64le');
});
