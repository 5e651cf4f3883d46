import t from 'tap';
import { enableAuth } from '../../store/etcd/testing/test-auth.ts';
import { TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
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
