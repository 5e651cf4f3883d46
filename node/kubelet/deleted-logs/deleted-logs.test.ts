import fs, { promises } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { DeletedLogs } from './deleted-logs.ts';
import { keptBytesMax, keptMs, planRetention } from './plan-retention.ts';

void t.test('planRetention removes old logs, and the oldest beyond the size limit', (t) => {
  const nowMs = 10 * keptMs;
  const kept = (folder: string, ageMs: number, bytes: number) => ({ folder, deletedAtMs: nowMs - ageMs, bytes });
  const half = keptBytesMax / 2;
  t.strictSame(planRetention([kept('new', 1, half), kept('old', keptMs, 1), kept('fits', 2, half)], nowMs), ['old']);
  t.strictSame(planRetention([kept('c', 3, 1), kept('a', 1, half), kept('b', 2, half)], nowMs), ['c']);
  t.strictSame(planRetention([kept('huge', 1, keptBytesMax + 1), kept('older', 2, 1)], nowMs), ['huge']);
  t.end();
});

void t.test('DeletedLogs keeps the logs of a pod for an hour, even across a restart', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-deleted-'));
  t.teardown(() => rm(dir, { recursive: true }));
  let nowMs = systemClock.nowMs();
  let timers = 0;
  const after = (): (() => void) => {
    timers++;
    return () => void timers--;
  };
  const clock = { ...systemClock, nowMs: () => nowMs, monotonicMs: () => nowMs, after };
  const logDir = join(dir, 'pods', 'shop_web_u1');
  await mkdir(join(logDir, 'app'), { recursive: true });
  for (const file of ['10.log', '9.log', '9.log.20260102-030405.gz']) await writeFile(join(logDir, 'app', file), 'x');
  const logs = new DeletedLogs(join(dir, 'deleted'), clock);
  const metadata = { namespace: 'shop', name: 'web', uid: 'u1', labels: { app: 'web' } };
  await logs.keep({ metadata }, logDir);
  await logs.keep({ metadata: { uid: 'u2' } }, join(dir, 'pods', 'none'));
  t.hasStrict(await logs.list(), [{ metadata, containers: ['app'] }]);
  const files = (await logs.pathsOf('u1', 'app')).map((path) => path.slice(dir.length));
  t.strictSame(files, ['/deleted/u1/app/9.log', '/deleted/u1/app/10.log']);
  t.strictSame(await logs.pathsOf('u1', '..'), []);
  t.strictSame(await logs.pathsOf('../pods', 'app'), []);
  await logs.keep({ metadata }, join(dir, 'pods', 'none'));
  await logs.stop();
  t.equal(timers, 0, 'a stopped kubelet leaves no timer');
  nowMs += keptMs;
  const later = new DeletedLogs(join(dir, 'deleted'), clock);
  later.start();
  await later.stop();
  t.strictSame(await readdir(join(dir, 'deleted')), []);
});

for (const [call, code] of [
  ['writeFile', 'ENOSPC'],
  ['rename', 'EXDEV'],
] as const) {
  void t.test(`DeletedLogs removes the logs of a pod if ${call} fails with ${code}`, async (t) => {
    const dir = t.testdir({ pods: { web: { app: { '0.log': 'x' } } } });
    const error = Object.assign(new Error(code), { code });
    const { restore } = t.capture(promises, call, () => Promise.reject(error));
    syncBuiltinESMExports();
    const logs = new DeletedLogs(join(dir, 'deleted'), systemClock);
    await t.resolves(logs.keep({ metadata: { uid: 'u1' } }, join(dir, 'pods', 'web')));
    restore();
    syncBuiltinESMExports();
    await logs.stop();
    t.strictSame(await readdir(join(dir, 'pods')), []);
  });
}

void t.test('DeletedLogs finishes the work of a killed kubelet', async (t) => {
  const dir = t.testdir({ pods: { web: { app: { '0.log': 'x' }, 'pod.json': '' }, empty: {} } });
  const logs = new DeletedLogs(join(dir, 'deleted'), systemClock);
  for (const uid of ['web', 'empty']) await logs.keep({ metadata: { uid } }, join(dir, 'pods', uid));
  await logs.stop();
  t.strictSame((await logs.list())[0]?.containers, ['app']);
  t.strictSame(await readdir(join(dir, 'pods')), []);
});

void t.test('DeletedLogs merges the prunes that wait', async (t) => {
  const logs = new DeletedLogs(t.testdir(), systemClock);
  const reads = t.capture(promises, 'readdir', promises.readdir);
  syncBuiltinESMExports();
  for (let i = 0; i < 20; i++) {
    logs.start();
    await Promise.resolve();
  }
  await logs.stop();
  reads.restore();
  syncBuiltinESMExports();
  t.equal(reads().length, 2);
});

void t.test('DeletedLogs.pathsOf reads the facts of only one pod, and none outside its folder', async (t) => {
  const folderOf = (uid: string) => ({
    'pod.json': JSON.stringify({ metadata: { uid }, containers: ['app'] }),
    app: { '0.log': 'x' },
  });
  const deleted = { u1: folderOf('u1'), u2: folderOf('u2') };
  const dir = t.testdir({ deleted, other: folderOf('../other'), ...folderOf('..') });
  const logs = new DeletedLogs(join(dir, 'deleted'), systemClock);
  const reads = t.capture(fs, 'readFileSync', fs.readFileSync);
  syncBuiltinESMExports();
  const paths = await Promise.all(['u1', '..', '../other', '.', ''].map((uid) => logs.pathsOf(uid, 'app')));
  reads.restore();
  syncBuiltinESMExports();
  t.strictSame(paths, [[join(dir, 'deleted/u1/app/0.log')], [], [], [], []]);
  t.equal(reads().length, 1);
});
