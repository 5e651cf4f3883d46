import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { hasProc, processStartOf } from '../../base/system/process-table.ts';
import { mountMissing, smallDisk } from '../../testing/small-disk.ts';
import { within } from '../../testing/within.ts';
import { InitProcess, serve } from './init-process.ts';

const skip = mountMissing();

void t.test('run fails instead of waiting forever if the disk has no room for the PID', { skip }, async (t) => {
  const disk = smallDisk(t);
  const init = new InitProcess(join(disk.folder, 'init'));
  init.prepare(serve);
  const child = spawn('sh', ['./first.sh'], { cwd: init.folder, stdio: 'ignore' });
  try {
    await init.begun({ watcher: child.pid ?? 0, pid: () => child.pid });
    disk.fill(1);
    await t.rejects(within(init.run('a', 'sleep 0.2'), 'run ends', 10_000), { code: 'ENOSPC' });
    disk.free();
    await t.resolves(within(init.run('a', ':'), 'run ends', 10_000));
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
});

void t.test(
  'run reads the PID again if its read overlapped the write',
  { skip: !hasProc && 'needs /proc' },
  async (t) => {
    const init = new InitProcess(join(t.testdir(), 'init'));
    // the first line written is what such a read returns
    init.prepare(`exec 3<>commands; : >ready; read -r name <&3; cat <&3 >/dev/null &
pid=$!; echo " \${pid#?}" >$name.pid; sleep 0.2; echo $! >$name.pid; wait`);
    const child = spawn('sh', ['./first.sh'], { cwd: init.folder, stdio: 'ignore', detached: true });
    t.teardown(() => void process.kill(-child.pid!, 'SIGKILL'));
    await init.begun({ watcher: child.pid ?? 0, pid: () => child.pid });
    t.equal(await init.run('a', ''), Number(readFileSync(join(init.folder, 'a.pid'), 'utf8')));
  },
);

void t.test('begun waits for the PID, and records none if the launcher has ended', async (t) => {
  const init = new InitProcess(t.testdir({ ready: '' }));
  await t.rejects(init.begun({ watcher: 0, pid: () => 1 }), /exited during startup/);
  t.equal(init.pid, undefined);
  const answers = [undefined, 0, process.pid];
  await init.begun({ watcher: process.pid, pid: () => answers.shift() });
  t.equal(init.pid, process.pid);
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
