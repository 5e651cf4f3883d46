import { mkdir, rename, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { nextTurn } from '../../base/time/slices.ts';
import { LevelBackend } from './level-backend.ts';
import { b, dump, from, put } from './testing/conformance.ts';

void t.test("an I/O error at opening does not count as damage, whatever the folder's name", async (t) => {
  const names = ['plain', 'corruption-test', 'checksums'];
  // LevelDB cannot open its lock file, because that is a folder
  const root = t.testdir(Object.fromEntries(names.map((name) => [name, { 'db-1': { LOCK: {} } }])));
  for (const name of names) await t.rejects(LevelBackend.open(join(root, name)), /^cannot open the store /, name);
});

void t.test('a `replace` that fails to switch databases can be repeated by the same process', async (t) => {
  const store = t.testdir();
  const current = join(store, 'current');
  const backend = await LevelBackend.open(store);
  await rename(current, `${current}.kept`);
  await mkdir(current);
  await t.rejects(backend.replace(from([put('a', '1')])));
  await backend.close();
  await rmdir(current);
  await rename(`${current}.kept`, current);

  const again = await LevelBackend.open(store);
  await again.replace(from([put('a', '1')]));
  t.equal(await dump(again), 'a=1');
  await again.close();
});

void t.test('a write that still waits when the backend closes is rejected', async (t) => {
  const backend = await LevelBackend.open(t.testdir());
  await Promise.all([
    t.rejects(backend.compact()),
    t.rejects(backend.write([put('a', '1')]), /is closed$/),
    backend.close(),
  ]);
});

void t.test('a large write lets other work run while it is copied, and readers see all of it or nothing', async (t) => {
  const backend = await LevelBackend.open(t.testdir());
  let copied = 0;
  const ops = Array.from({ length: 20_000 }, (_, i) => ({
    key: b(`k${i}`),
    get value() {
      copied++;
      return b('v');
    },
  }));
  const writing = backend.write(ops);
  await nextTurn();
  t.ok(copied > 0 && copied < ops.length, `${copied} operations were copied in one turn`);
  t.equal(await dump(backend), '');
  await writing;
  t.equal((await dump(backend)).split(' ').length, ops.length);
  await backend.close();
});
