import { spawn } from 'node:child_process';
import fs, { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { hasProc } from '../../../base/system/process-table.ts';
import { lockDataDir, readLocked } from './data-dir-lock.ts';

async function tempDir(t: { teardown(fn: () => unknown): unknown }): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-lock-'));
  t.teardown(() => rm(dir, { recursive: true, force: true }));
  return dir;
}

void t.test('locking a data directory that is in use fails with an error that names the holder', async (t) => {
  const dir = await tempDir(t);
  const lock = await lockDataDir(dir);
  await t.rejects(lockDataDir(dir), {
    name: 'DataDirLockedError',
    pid: process.pid,
    message: new RegExp(`${dir} is in use by process ${process.pid}.*only a copy`),
  });
  await lock.release();
  await (await lockDataDir(dir)).release();
  t.strictSame(await readdir(dir), [], 'no file is left');
});

const noSuchPid = 2 ** 22 - 1;
const nonce = '0123456789abcdef';

void t.test('a process that dies while it waits for the lock leaves no file', async (t) => {
  const dir = await tempDir(t);
  const lock = await lockDataDir(dir);
  await writeFile(join(dir, `lock.${noSuchPid}.1.${nonce}`), '');
  await lock.release();
  t.strictSame(await readdir(dir), []);
});

void t.test('at most one of many simultaneous attempts gets the lock, and a later attempt succeeds', async (t) => {
  for (let round = 0; round < 5; round++) {
    const dir = await tempDir(t);
    await writeFile(join(dir, `lock.${noSuchPid}.1.${nonce}`), '');
    const results = await Promise.allSettled(Array.from({ length: 6 }, () => lockDataDir(dir)));
    const held = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    t.ok(held.length <= 1, `${held.length} held it`);
    for (const lock of held) await lock.release();
    await (await lockDataDir(dir)).release();
    t.strictSame(await readdir(dir), []);
  }
});

void t.test('a running process keeps its lock, and kill -9 releases it', async (t) => {
  const dir = await tempDir(t);
  const module = new URL('data-dir-lock.ts', import.meta.url).href;
  const script = `const { lockDataDir } = await import(${JSON.stringify(module)});
    await lockDataDir(${JSON.stringify(dir)}); console.log('locked'); setInterval(() => {}, 1000);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
  t.teardown(() => child.kill('SIGKILL'));
  await new Promise((resolve) => child.stdout.once('data', resolve));
  await t.rejects(lockDataDir(dir), { name: 'DataDirLockedError', pid: child.pid });
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await exited;
  await (await lockDataDir(dir)).release();
});

void t.test('a lock is stale if another process has reused its pid', { skip: !hasProc && 'needs /proc' }, async (t) => {
  const dir = await tempDir(t);
  await writeFile(join(dir, `lock.${process.ppid}.1.${nonce}`), '');
  await (await lockDataDir(dir)).release();
  t.strictSame(await readdir(dir), []);
});

void t.test('stale locks are recognized and removed', async (t) => {
  const cases = {
    'no such process': `lock.${noSuchPid}.1.${nonce}`,
    'an earlier process that had our pid': `lock.${process.pid}.1.${nonce}`,
  };
  for (const [name, file] of Object.entries(cases)) {
    const dir = await tempDir(t);
    await writeFile(join(dir, file), '');
    const lock = await lockDataDir(dir);
    t.notOk((await readdir(dir)).includes(file), name);
    await lock.release();
  }
});

void t.test('readLocked respects the lock even if the disk has no room for a claim', async (t) => {
  const dir = await tempDir(t);
  const lock = await lockDataDir(dir);
  const writes = t.capture(fs, 'writeFile', () => Promise.reject(Object.assign(new Error('full'), { code: 'ENOSPC' })));
  syncBuiltinESMExports();
  t.teardown(() => {
    writes.restore();
    syncBuiltinESMExports();
  });
  const read = () => readLocked(dir, () => Promise.resolve('data'));
  await t.rejects(read(), { name: 'DataDirLockedError' });
  await lock.release();
  t.equal(await read(), 'data');
});
