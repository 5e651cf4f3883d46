import t from 'tap';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { failuresLeft } from '../../diagnosis/model/replicas.ts';
import { clusterReplicas, replicasOf } from './cluster-replicas.ts';

void t.test('the dashboard changes components only with --teach, and only replicas', async (t) => {
  const { dataDir } = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  await t.rejects(clusterReplicas(dataDir, false).act('kill', 'replica-1'), { message: /with --teach/ });
  await t.rejects(clusterReplicas(dataDir, true).act('kill', 'node-1'), { message: /^no replica "node-1"$/ });
});

void t.test('a learner that is down does not count against the majority', (t) => {
  const leader = { name: 'replica-1', health: 'healthy', term: 2, isLearner: false, stopReason: null, problems: [] };
  const silent = { ...leader, name: 'replica-2', health: 'unreachable', term: null, isLearner: undefined };
  for (const [role, left] of [
    ['learner', 0],
    ['voter', -1],
  ] as const) {
    const machines = [{ name: 'b', state: 'unreachable', role, replicas: ['replica-2'], nodes: [] }];
    const { replicas } = replicasOf({ nodes: [], replicas: [leader, silent], machines } as never, [], () => false);
    t.equal(failuresLeft(replicas), left, role);
  }
  t.end();
});
