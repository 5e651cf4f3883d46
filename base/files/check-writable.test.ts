import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { checkWritableFile, checkWritableFolder } from './check-writable.ts';

void t.test('the checks refuse a path of the wrong type, and create nothing', async (t) => {
  const dir = t.testdir({ file: '' });
  for (const name of ['file', 'new', 'missing/folder/new']) t.doesNotThrow(() => checkWritableFile(join(dir, name)));
  t.throws(() => checkWritableFile(dir), { message: /is a folder/ });
  t.throws(() => checkWritableFile(join(dir, 'file/new')), { code: 'ENOTDIR' });
  t.throws(() => checkWritableFolder(join(dir, 'file')), { code: 'ENOTDIR' });
  t.strictSame(readdirSync(dir), ['file']);
});
