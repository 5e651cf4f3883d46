import t from 'tap';
import { parseClusterConfig, saveState } from '../../cluster/files.ts';
import { ChaosCluster } from './chaos-cluster.ts';

void t.test('ChaosCluster.open refuses a cluster on an external etcd', async (t) => {
  const config = parseClusterConfig('store: {endpoints: ["http://127.0.0.1:1"]}', 'c.yaml');
  const { dataDir } = saveState({ ...config, dataDir: t.testdir() });
  t.throws(() => ChaosCluster.open(dataDir, () => {}), /needs Kuorum's own store/);
});
