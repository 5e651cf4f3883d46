import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { processStateOf } from '../../base/system/process-table.ts';
import { eventually } from '../../testing/eventually.ts';
import { asUser } from './launchers.ts';

const skip = spawnSync('unshare', ['--user', '--net', '--mount', 'true']).status !== 0 && 'needs user namespaces';

void t.test('a launcher that cannot map ids leaves no process behind', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-launcher-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  let started = 0;
  const launcher = asUser([], async (pid) => {
    started = pid;
    throw new Error('not permitted');
  });
  await t.rejects(launcher.launch(folder, join(folder, 'log')), /not permitted/);
  await eventually('unshare has ended', () => processStateOf(started) === 'gone');
});
