import { join } from 'node:path';
import t from 'tap';
import { LevelBackend } from './level-backend.ts';

void t.test("an I/O error at opening does not count as damage, whatever the folder's name", async (t) => {
  const names = ['plain', 'corruption-test', 'checksums'];
  // LevelDB cannot open its lock file, because that is a folder
  const root = t.testdir(Object.fromEntries(names.map((name) => [name, { 'db-1': { LOCK: {} } }])));
  for (const name of names) await t.rejects(LevelBackend.open(join(root, name)), /^cannot open the store /, name);
});
