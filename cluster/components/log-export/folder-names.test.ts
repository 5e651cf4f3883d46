import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { openFolder, withMode } from '../../state/testing/with-mode.ts';
import { FolderNames } from './folder-names.ts';

void t.test('a failed listing is not cached as an empty folder', (t) => {
  const folder = openFolder(t);
  writeFileSync(join(folder, '0.log'), '');
  const names = new FolderNames();
  const list = (): readonly string[] => names.in(folder, Infinity);
  t.strictSame(withMode(folder, 0o000, list), []);
  t.strictSame(list(), ['0.log']);
  t.end();
});
