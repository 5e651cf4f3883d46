import { cpSync } from 'node:fs';
import t from 'tap';
import { enableAuth } from '../../store/etcd/testing/test-auth.ts';
import { TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { firstKey } from '../state/layout/cluster-uid.ts';
import { saveState, updateState } from '../state/layout/state.ts';
import { checkStore } from './check-store.ts';

void t.test('checkStore names authentication as the cause if an external etcd requires it', async (t) => {
  const cluster = await TestCluster.start(1, { auth: { bcryptCost: 4 } });
  const url = cluster.running[0]!.clientUrls[0]!;
  const client = new TestClient(url);
  t.teardown(async () => {
    client.close();
    await cluster.stop();
  });
  await enableAuth(client);
  const config = parseClusterConfig(`store: { endpoints: ["${url}"] }`, 'cluster.yaml');
  await t.rejects(
    checkStore(config, undefined, () => {}),
    /refuses access:\n.*user name is empty\n.*--client-cert-auth/,
  );
});

void t.test('a cluster moves only to an etcd that has its own data, from after its last restore', async (t) => {
  const store = await TestCluster.start(1);
  const client = new TestClient(store.clientUrl(0));
  t.teardown(async () => {
    client.close();
    await store.stop();
  });
  const etcd = await TestCluster.start(1);
  const etcdClient = new TestClient(etcd.clientUrl(0));
  t.teardown(async () => {
    etcdClient.close();
    await etcd.stop();
  });
  const put = (to: TestClient, uid: string) =>
    to.call('KV/Put', { key: firstKey, value: Buffer.from(`{"uid":"${uid}"}`) });
  const uid = crypto.randomUUID();
  for (let i = 0; i < 10; i++) await put(client, uid);
  await store.stopMember(0);
  const dataDir = t.testdir();
  const existing = saveState({ ...parseClusterConfig('replicas: 1', 'c'), dataDir }, ['replica-1']);
  cpSync(store.optionsOf(0).dataDir, existing.replicas[0]!.dir, {
    recursive: true,
    filter: (path) => !path.endsWith('.sock'),
  });
  const config = { ...parseClusterConfig(`store: { endpoints: ["${etcd.clientUrl(0)}"] }`, 'c'), dataDir };
  const move = () => checkStore(config, existing, () => {});
  await t.rejects(move(), /has no data of this cluster/);
  await put(etcdClient, crypto.randomUUID());
  await t.rejects(move(), /has the data of another cluster/);
  await put(etcdClient, uid);
  await t.resolves(move(), 'the snapshot may lack the last writes');
  updateState(dataDir, { restored: true, started: [], restoredRevision: 8 });
  await t.rejects(move(), /from before this cluster's last restore/);
});
