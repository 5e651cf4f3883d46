import t from 'tap';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { clusterReplicas } from './cluster-replicas.ts';

void t.test('the dashboard changes components only with --teach, and only replicas', async (t) => {
  const { dataDir } = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  await t.rejects(clusterReplicas(dataDir, false).act('kill', 'replica-1'), { message: /with --teach/ });
  await t.rejects(clusterReplicas(dataDir, true).act('kill', 'node-1'), { message: /^no replica "node-1"$/ });
});
