import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, statfsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../base/system/process-table.ts';
import { within } from '../../testing/within.ts';
import { InitProcess, serve } from './init-process.ts';

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'needs the right to mount';

void t.test('run fails instead of waiting forever if the disk has no room for the PID', { skip }, async (t) => {
  const disk = t.testdir();
  t.equal(spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk]).status, 0);
  const init = new InitProcess(join(disk, 'init'));
  init.prepare(serve);
  const child = spawn('sh', ['./first.sh'], { cwd: init.folder, stdio: 'ignore' });
  try {
    await init.begun({ watcher: child.pid ?? 0, pid: () => child.pid });
    const { bavail, bsize } = statfsSync(disk);
    writeFileSync(join(disk, 'filler'), Buffer.alloc((bavail - 1) * bsize));
    await t.rejects(within(init.run('a', 'sleep 0.2'), 'run ends', 10_000), { code: 'ENOSPC' });
    rmSync(join(disk, 'filler'));
    await t.resolves(within(init.run('a', ':'), 'run ends', 10_000));
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
    spawnSync('umount', ['-l', disk]);
  }
});

void t.test('prepare and kill do not take an unreadable record for an ended init process', async (t) => {
  const init = new InitProcess(t.testdir({ ready: '' }));
  const record = join(init.folder, 'first.json');
  symlinkSync(record, record);
  await t.rejects(init.kill(), { code: 'ELOOP' });
  t.throws(() => init.prepare(''), { code: 'ELOOP' });
  rmSync(record, { force: true });
  writeFileSync(record, JSON.stringify({ pid: process.pid, started: processStartOf(process.pid) }));
  t.throws(() => init.prepare(''), /is still running/, 'the read works again');
  t.ok(existsSync(join(init.folder, 'ready')));
  writeFileSync(record, '');
  t.doesNotThrow(() => init.prepare(''), 'a power failure can leave the record empty');
});
