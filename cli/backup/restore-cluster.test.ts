import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { LevelBackend } from '../../store/backend/level-backend.ts';
import type { Identity } from '../../store/etcd/state-machine/identity.ts';
import { identityKey, metaKey, parseJson } from '../../store/etcd/state-machine/records.ts';
import type { MetaRecord } from '../../store/etcd/state-machine/store-state.ts';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { takeSnapshot } from '../../store/etcd/testing/test-snapshot.ts';
import { withClusterLock } from '../../cluster/members/changes/cluster-lock.ts';
import { restoreCluster } from './restore-cluster.ts';

t.setTimeout(300_000);

async function storeOf(replica: string): Promise<{ identity: Identity; meta: MetaRecord }> {
  const backend = await LevelBackend.open(join(replica, 'store'));
  try {
    const [identity, meta] = await Promise.all([backend.get(identityKey), backend.get(metaKey)]);
    return { identity: parseJson<Identity>(identity!), meta: parseJson<MetaRecord>(meta!) };
  } finally {
    await backend.close();
  }
}

void t.test(
  'restoreCluster restores all replicas from one backup, each time with a new identity; a damaged backup changes nothing',
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-restore-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    const cluster = await TestCluster.start(1);
    t.teardown(() => cluster.stop());
    const client = new TestClient(cluster.clientUrl(0));
    for (let i = 0; i < 9; i++) await client.call('KV/Put', { key: bytes(`k${i}`), value: bytes('v') });
    client.close();
    const backup = join(folder, 'backup.db');
    writeFileSync(backup, await takeSnapshot(cluster.clientUrl(0)));
    const said = t.capture(process.stdout, 'write', () => true);
    const output = (): string =>
      said()
        .map(({ args }) => String(args[0]))
        .join('');

    // the cluster's folder is lost, but cluster.yaml still describes the cluster
    const file = join(folder, 'cluster.yaml');
    writeFileSync(file, 'name: lost\nreplicas: 3\ndataDir: data\n');
    const dataDir = join(folder, 'data');
    const replicas = [1, 2, 3].map((n) => join(dataDir, `replica-${n}`));
    const { restoring } = await withClusterLock(dataDir, async () => {
      const restoring = restoreCluster(backup, { file, bumpRevision: 1000 });
      await sleep(300);
      t.notOk(existsSync(join(dataDir, 'cluster.json')), 'the restore waits for the cluster lock');
      return { restoring };
    });
    await restoring;
    t.match(output(), /^This is a new cluster in \S+data\. .*\n`kuorum up -f \S+cluster\.yaml` starts/m);
    const first = await Promise.all(replicas.map(storeOf));
    t.equal(new Set(first.map(({ identity }) => identity.clusterId)).size, 1);
    t.equal(new Set(first.map(({ identity }) => identity.memberId)).size, 3);
    for (const { meta } of first) t.strictSame(meta, { revision: 1010, compactRevision: 1010 });

    await t.rejects(restoreCluster(backup, { file, bumpRevision: Number.MAX_SAFE_INTEGER }), {
      name: 'UserError',
      message: /^Nothing was changed: the revision would exceed \d+\. Choose a smaller --bump-revision$/,
    });

    const damaged = join(folder, 'damaged.db');
    const content = readFileSync(backup);
    content[content.length - 40]! ^= 1;
    writeFileSync(damaged, content);
    const listing = readdirSync(dataDir).sort();
    await t.rejects(restoreCluster(damaged, { dataDir, file, bumpRevision: 0 }), {
      name: 'UserError',
      message: new RegExp(`^Nothing was changed: ${damaged} is damaged at byte \\d+: `),
    });
    t.strictSame(readdirSync(dataDir).sort(), listing);
    const empty = join(folder, 'empty');
    await t.rejects(restoreCluster(damaged, { dataDir: empty, file, bumpRevision: 0 }), /Nothing was changed/);
    t.notOk(existsSync(join(empty, 'cluster.json')), 'a failed restore creates no cluster');

    await restoreCluster(backup, { dataDir, file, bumpRevision: 0 });
    t.match(output(), /leases\n`kuorum up --data-dir \S+data` starts/);
    const second = await Promise.all(replicas.map(storeOf));
    t.not(
      second[0]!.identity.clusterId,
      first[0]!.identity.clusterId,
      'a new cluster ID keeps replicas with old data from joining',
    );
    t.match(second[0]!.meta, { revision: 10 });
    const aside = readdirSync(dataDir).filter((name) => name.includes('.before-restore-'));
    t.equal(aside.length, 3);
    t.ok(aside.every((name) => existsSync(join(dataDir, name, 'store'))));

    for (const revision of [2010, 3010]) {
      for (const replica of replicas) rmSync(replica, { recursive: true });
      await restoreCluster(backup, { dataDir, file, bumpRevision: 1000 });
      const { meta } = await storeOf(replicas[0]!);
      t.strictSame(meta, { revision, compactRevision: revision }, 'each restore has a higher revision than the last');
    }

    t.notMatch(output(), /Warning/);
    const admin = new TestClient(cluster.clientUrl(0));
    t.teardown(() => admin.close());
    await admin.call('Auth/UserAdd', { name: 'root', password: 'secret' });
    await admin.call('Auth/UserGrantRole', { user: 'root', role: 'root' });
    await admin.call('Auth/AuthEnable', {});
    const { token } = await admin.call('Auth/Authenticate', { name: 'root', password: 'secret' });
    writeFileSync(backup, await takeSnapshot(cluster.clientUrl(0), { token }));
    await restoreCluster(backup, { dataDir, file, bumpRevision: 0 });
    t.match(output(), /^Warning: .* no user kube-apiserver-etcd-client/m, 'a backup that locks the API servers out');
  },
);
