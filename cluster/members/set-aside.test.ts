import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { keepCopy } from './set-aside.ts';

void t.test("keepCopy deletes the member's unfinished copies, and nothing else", async (t) => {
  const names = ['m.before-recover-1.partial', 'm.before-recover-1', 'm2.before-recover-1.partial', 'm'];
  const folder = t.testdir(Object.fromEntries(names.map((name) => [name, { file: 'data' }])));
  keepCopy(join(folder, 'm'), () => {});
  const left = readdirSync(folder);
  t.strictSame(
    names.filter((name) => left.includes(name)),
    names.slice(1),
  );
  t.equal(left.length, 4);
});
