import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import t from 'tap';
import { skipUnlessInstalled } from '../testing/peers.ts';

void t.test('shellcheck accepts the shell programs of nodes', { skip: skipUnlessInstalled('shellcheck') }, (t) => {
  const files = readdirSync('node', { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.sh') && !file.includes('/testing/'),
  );
  const { status, stdout, stderr } = spawnSync('shellcheck', files, { cwd: 'node', encoding: 'utf8' });
  t.equal(status, 0, stdout + stderr || `${files.length} files`);
  t.end();
});
