import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { takeSnapshot } from '../../store/etcd/testing/test-snapshot.ts';
import { restore } from './snapshot-actions.ts';

void t.test("restore warns if the log of an etcd's database is missing, and needs no --initial-cluster", async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const folder = t.testdir({ snap: {} });
  const file = join(folder, 'snap', 'db');
  writeFileSync(file, await takeSnapshot(cluster.clientUrl(0)));
  const said = t.capture(process.stdout, 'write', () => true);
  const outputOf = async (name: string) => {
    const flags = { name, initialClusterToken: 't', initialAdvertisePeerUrls: 'http://127.0.0.1:1', bumpRevision: 0 };
    await restore(file, { ...flags, dataDir: join(folder, name) });
    return said()
      .map(({ args }) => String(args[0]))
      .join('');
  };
  t.match(await outputOf('a'), /Warning: .*wal is missing.*--wal-dir/);
  mkdirSync(join(folder, 'wal'));
  t.notMatch(await outputOf('b'), /Warning/);
});
