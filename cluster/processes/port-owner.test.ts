import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { portOwner } from './port-owner.ts';

void t.test('portOwner names the process that listens, and the cluster that it belongs to', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-owner-'));
  mkdirSync(join(dir, 'logs'));
  const log = join(dir, 'logs', 'replica-1.log');
  const program =
    "process.title = 'kuorum replica-1'; require('net').createServer().listen(0, '127.0.0.1', function () { console.log(this.address().port) })";
  const child = spawn(process.execPath, ['-e', program], { stdio: ['ignore', openSync(log, 'a'), 'inherit'] });
  t.teardown(() => {
    child.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true });
  });
  await eventually('it listens', () => readFileSync(log, 'utf8') !== '');
  const isLinux = process.platform === 'linux';
  const port = Number(readFileSync(log, 'utf8'));
  t.match(portOwner(port), {
    pid: child.pid,
    ...(isLinux && { command: 'kuorum replica-1', cluster: dir }),
  });
  t.equal(portOwner(1), undefined);
  rmSync(log);
  t.equal(portOwner(port)?.cluster, isLinux ? dir : undefined, 'its log is deleted');
  rmSync(dir, { recursive: true });
  mkdirSync(dir);
  t.equal(portOwner(port)?.cluster, undefined, 'another cluster has taken its path');
});
