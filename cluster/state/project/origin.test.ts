import { chmodSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { openFolder, withMode } from '../testing/with-mode.ts';
import { hasLostProject, noteOrigin } from './origin.ts';

void t.test('a project whose .kuorum cannot be read does not count as deleted', (t) => {
  const dataDir = openFolder(t);
  const links = join(openFolder(t), '.kuorum');
  mkdirSync(links);
  symlinkSync(join(dataDir, 'cluster.json'), join(links, 'cluster.json'));
  noteOrigin(dataDir, { links });
  chmodSync(join(dataDir, 'origin.json'), 0o644);
  const isLost = (): boolean => hasLostProject(dataDir);
  t.equal(withMode(links, 0o755, isLost), false);
  for (const mode of [0o000, 0o444]) t.throws(() => withMode(links, mode, isLost), { code: 'EACCES' });
  rmSync(links, { recursive: true });
  t.equal(isLost(), true);
  t.end();
});
