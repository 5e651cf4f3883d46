import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { startCluster } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

void t.test('scale and upgrade refuse a broken file of the API server, and change nothing', async (t) => {
  const folder = temporaryFolder(t);
  const file = join(folder, 'tokens.csv');
  writeFileSync(file, 'secret,jane,1\n');
  const settings = { flags: { 'kube-apiserver': { 'token-auth-file': file } } };
  const cluster = await startCluster({ replicas: 1, nodes: 0, settings });
  t.teardown(() => cluster.destroy());
  const pids = async () => (await cluster.status()).replicas.map(({ pid }) => pid);
  const before = await pids();
  writeFileSync(file, 'secret\n');
  for (const command of [['scale', '--replicas', '3'], ['upgrade']]) {
    const { code, stderr } = await cluster.tryRun(...command);
    t.equal(code, 1, command.join(' '));
    t.match(stderr, /^kuorum: --token-auth-file: .*tokens\.csv, line 1[^\n]*\n$/);
    t.strictSame(await pids(), before);
  }
});
