import { existsSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import type { Test } from 'tap';
import { removeTree } from './remove-tree.ts';

function newFolder(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-tree-'));
  t.teardown(() => removeTree(folder));
  return folder;
}

void t.test('removeTree removes nested folders, and follows no symlink', async (t) => {
  const outside = newFolder(t);
  writeFileSync(join(outside, 'kept'), '');
  const folder = newFolder(t);
  mkdirSync(join(folder, 'ä/日/empty'), { recursive: true });
  for (const link of ['link', 'ä/日/link']) symlinkSync(outside, join(folder, link));
  await removeTree(join(folder, 'link'));
  t.strictSame(readdirSync(folder), ['ä']);
  await removeTree(folder);
  t.notOk(existsSync(folder));
  t.strictSame(readdirSync(outside), ['kept']);
});

void t.test('removeTree keeps few file operations in flight', async (t) => {
  const folder = newFolder(t);
  for (let i = 0; i < 1000; i++) writeFileSync(join(folder, `${i}`), '');
  const removed = removeTree(folder).then(() => true);
  let most = 0;
  while (!(await Promise.race([removed, setImmediate(false)])))
    most = Math.max(most, process.getActiveResourcesInfo().filter((name) => name.startsWith('FSReq')).length);
  t.ok(most < 200, `${most} at once`);
});
