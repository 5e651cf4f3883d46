import t from 'tap';
import { Cluster } from '../../cluster/cluster.ts';
import { parseClusterConfig, saveState } from '../../cluster/files.ts';
import { ChaosCluster } from './chaos-cluster.ts';

void t.test('ChaosCluster.open refuses a cluster on an external etcd', async (t) => {
  const config = parseClusterConfig('store: {endpoints: ["http://127.0.0.1:1"]}', 'c.yaml');
  const { dataDir } = saveState({ ...config, dataDir: t.testdir() });
  t.throws(() => ChaosCluster.open(dataDir, () => {}), /needs Kuorum's own store/);
});

void t.test('the end of a fault starts nothing in a cluster that was stopped meanwhile', async (t) => {
  const { dataDir } = saveState({ ...parseClusterConfig('', 'c.yaml'), dataDir: t.testdir() });
  let state = 'running';
  t.capture(Cluster.prototype, 'stateOf', () => ({ state }));
  const starts = t.capture(Cluster.prototype, 'startComponent');
  const cluster = ChaosCluster.open(dataDir, () => {});
  state = 'stopped';
  await t.rejects(cluster.restart(['replica-2']), /has stopped the cluster/);
  t.strictSame(starts(), []);
});

void t.test('ChaosCluster.open says how to go on with the folder of a stopped cluster', async (t) => {
  const { dataDir } = saveState({ ...parseClusterConfig('', 'c.yaml'), dataDir: t.testdir() });
  t.throws(() => ChaosCluster.open(dataDir, () => {}), /is stopped.*kuorum up.*an empty folder/);
});
