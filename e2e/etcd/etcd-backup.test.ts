/** Checks that real etcd can restore our backups, and we can restore etcd's. Uses the same commands as a user. */
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { addUser, enableAuth, tokenOf } from '../../store/etcd/testing/test-auth.ts';
import type { BackupStatus } from '../../store/etcd/backup/backup-file.ts';
import { silentLog } from '../../base/log.ts';
import { startEtcdMember } from '../../store/etcd/member/member.ts';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { contentOf, fill } from '../../store/etcd/testing/test-content.ts';
import { kuorum, stdoutOf } from '../../testing/local-cluster.ts';
import { freePort } from '../../testing/ports.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { etcdReleases } from '../testing/upstream/real-etcd.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const run = (program: string, ...args: string[]): Promise<string> => etcdctlWith(program).ok(...args);
const kuorumOk = (args: readonly string[]): Promise<string> => stdoutOf(`kuorum ${args.join(' ')}`, kuorum(args));

/** Checks that alice may read keys with the prefix a/, and that root may read everything. */
async function checkPermissions(t: Test, url: string): Promise<void> {
  const client = new TestClient(url);
  t.teardown(() => client.close());
  const alice = await tokenOf(client, 'alice', 'pw');
  t.equal((await client.call<RangeResponse>('KV/Range', { key: bytes('a/1') }, alice)).count, 1);
  await t.rejects(client.call('KV/Put', { key: bytes('a/1'), value: bytes('2') }, alice), /permission denied/);
  await t.rejects(client.call('KV/Range', { key: bytes('b') }, alice), /permission denied/);
  await t.rejects(tokenOf(client, 'alice', 'wrong'), /invalid user ID or password/);
  await client.call('KV/Range', { key: bytes('b') }, await tokenOf(client, 'root', 'rootpw'));
}

for (const release of etcdReleases) {
  void t.test(`a backup moves from Kuorum to ${release.name} and back`, { skip: release.skip }, async (t) => {
    const directory = temporaryFolder(t);
    const cluster = await TestCluster.start(3);
    t.teardown(() => cluster.stop());
    const client = new TestClient(cluster.clientUrl(1));
    t.teardown(() => client.close());
    await fill(client);
    const before = await contentOf(client);

    const ours = join(directory, 'ours.db');
    await run(release.etcdctl, `--endpoints=${new URL(cluster.clientUrl(1)).host}`, 'snapshot', 'save', ours);
    type Status = BackupStatus;
    const theirStatus = JSON.parse(await run(release.offline, 'snapshot', 'status', ours, '-w', 'json')) as Status;
    const ourStatus = JSON.parse(await kuorumOk(['snapshot', 'status', ours, '-w', 'json'])) as Status;
    // do not compare totalKey, because in etcd 3.4 it includes the keys of all buckets
    const { hash, revision, totalSize } = theirStatus;
    t.match(ourStatus, { hash, revision, totalSize });
    if (release.offline.includes('etcdutl')) t.match(ourStatus, theirStatus);

    const peerUrl = `http://127.0.0.1:${await freePort()}`;
    const place = ['--name=r', `--initial-cluster=r=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    const theirs = join(directory, 'etcd');
    await run(release.offline, 'snapshot', 'restore', ours, `--data-dir=${theirs}`, ...place);
    const etcd = await startEtcd({ program: release.etcd, existing: { dataDir: theirs, name: 'r', peerUrl } });
    t.teardown(() => etcd.stop());
    const other = new TestClient(etcd.urls[0]!);
    t.teardown(() => other.close());
    t.strictSame(await contentOf(other), before, 'a real etcd serves the same data');

    await other.call('KV/Put', { key: bytes('k1'), value: bytes('theirs'), lease: 77n }); // revision 28
    await other.call('KV/DeleteRange', { key: bytes('k2') }); // revision 29
    const after = await contentOf(other);
    const back = join(directory, 'theirs.db');
    await kuorumOk(['snapshot', 'save', back, '--endpoints', etcd.urls[0]!]);
    const own = join(directory, 'kuorum');
    await kuorumOk(['snapshot', 'restore', back, `--data-dir=${own}`, ...place]);
    await etcd.stop();
    const listenClientUrls = [`http://127.0.0.1:${await freePort()}`];
    const member = await startEtcdMember({
      name: 'r',
      dataDir: own,
      listenClientUrls,
      listenPeerUrls: [peerUrl],
      initialAdvertisePeerUrls: [peerUrl],
      initialCluster: { r: [peerUrl] },
      log: silentLog,
    });
    t.teardown(() => member.stop());
    const again = new TestClient(listenClientUrls[0]!);
    t.teardown(() => again.close());
    t.strictSame(await contentOf(again), after, 'we serve the data from etcd’s backup, with its new writes');
  });

  void t.test(`users and roles move to ${release.name} and back`, { skip: release.skip }, async (t) => {
    const directory = temporaryFolder(t);
    const cluster = await TestCluster.start(1);
    t.teardown(() => cluster.stop());
    const client = new TestClient(cluster.clientUrl(0));
    t.teardown(() => client.close());
    const read = 0;
    await addUser(client, 'alice', 'a/', read);
    await client.call('KV/Put', { key: bytes('a/1'), value: bytes('1') });
    await enableAuth(client);
    await checkPermissions(t, cluster.clientUrl(0));

    const ours = join(directory, 'ours.db');
    const endpoint = `--endpoints=${new URL(cluster.clientUrl(0)).host}`;
    await t.rejects(run(release.etcdctl, endpoint, 'snapshot', 'save', ours), /user name is empty/);
    await run(release.etcdctl, endpoint, '--user=root:rootpw', 'snapshot', 'save', ours);
    const peerUrl = `http://127.0.0.1:${await freePort()}`;
    const place = ['--name=r', `--initial-cluster=r=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    await run(release.offline, 'snapshot', 'restore', ours, `--data-dir=${join(directory, 'etcd')}`, ...place);
    const etcd = await startEtcd({
      program: release.etcd,
      existing: { dataDir: join(directory, 'etcd'), name: 'r', peerUrl },
    });
    t.teardown(() => etcd.stop());
    await checkPermissions(t, etcd.urls[0]!);

    const theirs = join(directory, 'theirs.db');
    const save = ['snapshot', 'save', theirs, '--endpoints', etcd.urls[0]!];
    t.match(await kuorum(save), { code: 1, stderr: /user name is empty/ });
    await kuorumOk([...save, '--user', 'root:rootpw']);
    await kuorumOk(['snapshot', 'restore', theirs, `--data-dir=${join(directory, 'kuorum')}`, ...place]);
    await etcd.stop();
    const url = `http://127.0.0.1:${await freePort()}`;
    const member = await startEtcdMember({
      name: 'r',
      dataDir: join(directory, 'kuorum'),
      listenClientUrls: [url],
      listenPeerUrls: [peerUrl],
      initialAdvertisePeerUrls: [peerUrl],
      initialCluster: { r: [peerUrl] },
      log: silentLog,
    });
    t.teardown(() => member.stop());
    await checkPermissions(t, url);
  });

  void t.test(
    `restoring a backup of a compacted ${release.name} keeps the revision, even if no keys are left`,
    { skip: release.skip },
    async (t) => {
      const directory = temporaryFolder(t);
      const peerUrl = `http://127.0.0.1:${await freePort()}`;
      const etcd = await startEtcd({
        program: release.etcd,
        existing: { dataDir: join(directory, 'etcd'), name: 'r', peerUrl },
      });
      t.teardown(() => etcd.stop());
      const client = new TestClient(etcd.urls[0]!);
      t.teardown(() => client.close());
      await client.call('KV/Put', { key: bytes('a'), value: bytes('1') }); // revision 2
      await client.call('KV/DeleteRange', { key: bytes('a') }); // revision 3
      await client.call('KV/Compact', { revision: 3, physical: true });
      const cases: [string, () => Promise<unknown>, number][] = [
        ['nothing-left', () => Promise.resolve(), 3],
        ['goes-on', () => client.call('KV/Put', { key: bytes('b'), value: bytes('1') }), 4],
      ];
      for (const [name, act, revision] of cases) {
        await act();
        const file = join(directory, `${name}.db`);
        await kuorumOk(['snapshot', 'save', file, '--endpoints', etcd.urls[0]!]);
        const dataDir = join(directory, name);
        const said = await kuorumOk(['snapshot', 'restore', file, '--data-dir', dataDir]);
        t.match(said, new RegExp(`revision ${revision},`));
        const url = `http://127.0.0.1:${await freePort()}`;
        const own = ['http://localhost:2380'];
        const member = await startEtcdMember({
          name: 'default',
          dataDir,
          listenClientUrls: [url],
          listenPeerUrls: [`http://127.0.0.1:${await freePort()}`],
          initialAdvertisePeerUrls: own,
          initialCluster: { default: own },
          log: silentLog,
        });
        const again = new TestClient(url);
        const { header } = await again.call<{ header: { revision: number } }>('KV/Put', {
          key: bytes('c'),
          value: bytes('1'),
        });
        t.equal(header.revision, revision + 1);
        again.close();
        await member.stop();
      }
    },
  );
}
