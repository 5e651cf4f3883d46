import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { makeFolder, makeFolderSync } from './make-folder.ts';

const skip = !existsSync('/proc/self') && 'no /proc on this machine';

for (const [name, make] of Object.entries({
  makeFolder,
  makeFolderSync: async (folder: string, mode?: number) => makeFolderSync(folder, mode),
})) {
  void t.test(`${name} creates missing folders and leaves existing ones unchanged`, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'kuorum-folder-'));
    t.teardown(() => rmSync(dir, { recursive: true, force: true }));
    await make(join(dir, 'a/b/c'), 0o700);
    await make(join(dir, 'a/b/c'), 0o755);
    t.equal(statSync(join(dir, 'a/b/c')).mode & 0o777, 0o700);
    writeFileSync(join(dir, 'file'), '');
    await t.rejects(make(join(dir, 'file')), { code: 'EEXIST' });
    await t.rejects(make(join(dir, 'file/below')), { code: 'ENOTDIR' });
  });

  void t.test(`${name} fails if the file system allows no new folder`, { skip }, async (t) => {
    await t.rejects(make('/proc/kuorum/data'), { code: 'ENOENT' });
  });
}

void t.test('several callers may create the same folders at once', async (t) => {
  const top = t.testdir();
  const paths = Array.from({ length: 200 }, (_, i) => join(top, String(i >> 3), 'a', 'b'));
  await t.resolves(Promise.all(paths.map((path) => makeFolder(path))));
});
