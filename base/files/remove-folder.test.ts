import { createHook } from 'node:async_hooks';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { removeFolder } from './remove-folder.ts';

void t.test('removeFolder limits concurrent file operations, and follows no symlinks', async (t) => {
  const many = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`file-${i}`, '']));
  const dir = t.testdir({ other: { kept: '' }, pods: { u1: { many, link: t.fixture('symlink', '../../other') } } });
  const pending = new Set<number>();
  let pendingMax = 0;
  const hook = createHook({
    init(id, type) {
      if (type.startsWith('FSREQ')) pendingMax = Math.max(pendingMax, pending.add(id).size);
    },
    before: (id) => void pending.delete(id),
  }).enable();
  await removeFolder(join(dir, 'pods', 'u1')).finally(() => hook.disable());
  t.ok(pendingMax < 250, `${pendingMax} operations at once`);
  t.strictSame(readdirSync(join(dir, 'pods')), []);
  t.strictSame(readdirSync(join(dir, 'other')), ['kept']);
});

void t.test('removeFolder keeps the files of a mounted volume, removes the rest, and rejects', async (t) => {
  const dir = t.testdir({ volume: { data: '' }, pod: { mounted: {}, scratch: { file: '' } } });
  const mounted = join(dir, 'pod', 'mounted');
  if (spawnSync('mount', ['--bind', join(dir, 'volume'), mounted]).status !== 0) {
    t.pass('mounted volume', { skip: 'needs to mount' });
    return;
  }
  await t.rejects(removeFolder(join(dir, 'pod')), { code: 'EBUSY' });
  spawnSync('umount', ['--lazy', mounted]);
  t.strictSame(readdirSync(join(dir, 'volume')), ['data']);
  t.strictSame(readdirSync(join(dir, 'pod')), ['mounted']);
});
