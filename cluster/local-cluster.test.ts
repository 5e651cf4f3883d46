import t from 'tap';
import { Cluster } from './local-cluster.ts';
import { setReplicaRole } from './members/replica-roles.ts';
import { parseClusterConfig } from './state/config/cluster-config.ts';
import { saveState } from './state/layout/state.ts';

void t.test('a signal to a removed replica advises `member add`', async (t) => {
  const cluster = new Cluster(saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() }));
  setReplicaRole(cluster.layout, 'replica-3', 'removed');
  for (const action of ['kill', 'pause', 'resume'] as const) {
    await t.rejects(cluster[action]('replica-3'), { message: /`kuorum member add replica-3`/ });
    await t.rejects(cluster[action]('replica-2'), { message: /`kuorum start replica-2`/ });
  }
});
