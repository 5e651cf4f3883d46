import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { processStateOf } from '../base/system/process-table.ts';
import { startCluster } from './start-cluster.ts';

/** Replaces the cluster's process: it answers the first call, and crashes at the second. */
const crashingHost = `#!/usr/bin/env node
process.on('message', ({ id }) => (id === 1 ? process.send({ id, value: {} }) : process.exit(1)));`;

void t.test('stop({ keep: true }) resolves after the cluster has crashed', async (t) => {
  const folder = t.testdir();
  const host = join(folder, 'host.cjs');
  writeFileSync(host, crashingHost, { mode: 0o755 });
  const { execPath } = process;
  process.execPath = host;
  t.teardown(() => void (process.execPath = execPath));
  const cluster = await startCluster({ dataDir: join(folder, 'data') });
  await t.rejects(cluster.snapshot(), { message: /^the cluster has ended/ });
  await t.resolves(cluster.stop({ keep: true }));
  t.ok(existsSync(cluster.dataDir));
});

void t.test('startCluster says how to begin with the result of snapshot()', async (t) => {
  await t.rejects(startCluster({ snapshot: {} as string }), { message: /snapshot\.save\(file\)/ });
});

/** Makes the next clusters use a new temporary folder, and run `script` as their process. Returns that folder. */
function withHost(t: Test, script: string): string {
  const folder = t.testdir({ tmp: {} });
  writeFileSync(join(folder, 'host.cjs'), `#!/usr/bin/env node\n${script}`, { mode: 0o755 });
  const { execPath } = process;
  const before = tmpdir();
  process.execPath = join(folder, 'host.cjs');
  process.env['TMPDIR'] = join(folder, 'tmp');
  t.teardown(() => {
    process.execPath = execPath;
    process.env['TMPDIR'] = before;
  });
  return join(folder, 'tmp');
}

void t.test('a failed start reports its cause and cleans up, even if its logs cannot be kept', async (t) => {
  const tmp = withHost(
    t,
    `process.on('message', ({ id, args: [{ dataDir }] }) => {
      require('node:fs').rmSync(dataDir + '/logs', { recursive: true });
      require('node:fs').writeFileSync(dataDir + '/logs', 'a file cannot be copied over a folder');
      process.send({ id, error: 'no start; see ' + dataDir + '/logs' });
    });`,
  );
  await t.rejects(startCluster(), { message: /^no start/ });
  t.strictSame(readdirSync(tmp), []);
});

void t.test('a process that cannot be spawned leaves no folder', async (t) => {
  const tmp = withHost(t, '');
  process.env['LONG'] = 'x'.repeat(3_000_000);
  t.teardown(() => void delete process.env['LONG']);
  await t.rejects(startCluster(), /E2BIG/);
  t.strictSame(readdirSync(tmp), []);
});

void t.test('calls to a cluster that has just died reject, even if its log is unreadable', async (t) => {
  withHost(t, `process.on('message', ({ id }) => process.send({ id, value: { server: String(process.pid) } }));`);
  const cluster = await startCluster();
  const log = join(cluster.dataDir, 'logs', 'cluster.log');
  rmSync(log);
  mkdirSync(log);
  const pid = Number(cluster.server);
  process.kill(pid, 'SIGKILL');
  while (processStateOf(pid) !== 'gone'); // blocks, so that the exit event has not arrived yet
  await Promise.all([1, 2, 3].map(() => t.rejects(cluster.snapshot(), { message: /^the cluster has ended/ })));
  await cluster.stop();
});
