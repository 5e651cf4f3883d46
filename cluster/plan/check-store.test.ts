import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { enableAuth } from '../../store/etcd/testing/test-auth.ts';
import { TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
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

void t.test('without cluster.json, checkStore accepts only the number of replicas whose data is there', async (t) => {
  const folder = t.testdir();
  for (const left of [0, 1, 3, 5]) {
    const dataDir = join(folder, `left-${left}`);
    for (let i = 1; i <= left; i++) mkdirSync(join(dataDir, `replica-${i}`, 'raft'), { recursive: true });
    for (const replicas of [1, 3, 5]) {
      const checked = checkStore({ ...parseClusterConfig('', 'c'), dataDir, replicas }, undefined, () => {});
      if (left === 0 || left === replicas) await t.resolves(checked);
      else await t.rejects(checked, new RegExp(`cluster.json is missing.*--replicas ${left} `));
    }
  }
});

void t.test('without cluster.json, checkStore names the port that the data was made with', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  await cluster.stopMember(0);
  const config = { ...parseClusterConfig('', 'c'), dataDir: t.testdir(), replicas: 1 };
  const { dir, peerPort } = layoutOf(config).replicas[0]!;
  cpSync(cluster.optionsOf(0).dataDir, dir, { recursive: true });
  const port = config.port - peerPort + Number(new URL(cluster.optionsOf(0).listenPeerUrls[0]!).port);
  await t.rejects(
    checkStore(config, undefined, () => {}),
    new RegExp(`--replicas 1 --port ${port}\\.`),
  );
  await t.resolves(checkStore({ ...config, port }, undefined, () => {}));
});
