import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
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
