/** Kuorum refuses to start on the data directory of a real etcd, and prints a command that imports the data. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { silentLog } from '../../base/log.ts';
import { startEtcdMember } from '../../store/etcd/member/member.ts';
import { bytes, text, TestClient } from '../../store/etcd/testing/test-client.ts';
import { flagsOf, startEtcd } from '../../testing/etcd-process.ts';
import { execute, kuorum } from '../../testing/local-cluster.ts';
import { freePort } from '../../testing/ports.ts';
import { etcdReleases } from '../testing/upstream/real-etcd.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

for (const release of etcdReleases) {
  void t.test(`all acknowledged writes of a killed ${release.name} are imported`, { skip: release.skip }, async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'kuorum e2e ')); // spaces test the command's quoting
    t.teardown(() => rmSync(directory, { recursive: true, force: true }));
    const dataDir = join(directory, 'm1');
    const peerUrl = `http://127.0.0.1:${await freePort()}`;
    const etcd = await startEtcd({ program: release.etcd, existing: { dataDir, name: 'm1', peerUrl } });
    const client = new TestClient(etcd.urls[0]!);
    await client.call('Lease/LeaseGrant', { ID: 7n, TTL: 5000 });
    const writes = Array.from({ length: 50 }, (_, i) => ({ key: bytes(`k${i}`), value: bytes(`v${i}`), lease: 7n }));
    for (const write of writes) await client.call('KV/Put', write);
    const success = [{ requestPut: { key: bytes('k1'), value: bytes('last') } }];
    await client.call('KV/Txn', { compare: [], success, failure: [] });
    await client.call('KV/DeleteRange', { key: bytes('k2') });
    await etcd.stop(); // kill -9: its database file does not contain all of these writes yet
    client.close();

    const url = `http://127.0.0.1:${await freePort()}`;
    const refused = await kuorum(['etcd', ...flagsOf({ name: 'm1', url, peerUrl, dataDir }, `m1=${peerUrl}`)]);
    t.equal(refused.code, 1);
    const [, command = ''] = /contains the data of an etcd member\..*`kuorum ([^`]*)`/.exec(refused.stderr) ?? [];
    const program = `"${process.execPath}" bin/kuorum.cjs`;
    const made = await execute('sh', ['-c', `${program} ${command}`]);
    t.match(made, { code: 0, stdout: /revision 53/ }, made.stderr);
    t.comment(made.stdout);

    const member = await startEtcdMember({
      name: 'm1',
      dataDir: `${dataDir}.kuorum`,
      listenClientUrls: [url],
      listenPeerUrls: [peerUrl],
      initialAdvertisePeerUrls: [peerUrl],
      initialCluster: { m1: [peerUrl] },
      log: silentLog,
    });
    const ours = new TestClient(url);
    const { kvs } = await ours.call<RangeResponse>('KV/Range', { key: bytes('k'), rangeEnd: bytes('l') });
    ours.close();
    await member.stop();
    t.equal(kvs.length, 49);
    t.match(
      kvs.find(({ key }) => text(key) === 'k1'),
      { value: bytes('last'), version: 2, lease: 0n },
    );
    t.match(
      kvs.find(({ key }) => text(key) === 'k49'),
      { value: bytes('v49'), lease: 7n },
    );
  });
}
