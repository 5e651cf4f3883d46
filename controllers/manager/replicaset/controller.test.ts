import t from 'tap';
import { isPodActive } from '../../../api/pods/pod-phase.ts';
import { pods, replicaSets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster, template, web } from '../testing/cluster.ts';

void t.test('a ReplicaSet without an owner ignores how many of its pods share a node', async (test) => {
  const { create, list } = await startCluster(test, { controllers: ['replicaset-controller'], leaderElect: false });
  const { metadata, spec } = template('web:1');
  for (const [name, nodeName, restartCount] of [
    ['a', 'n1', 0],
    ['b', 'n1', 0],
    ['c', 'n2', 5],
  ] as const) {
    const status = { containerStatuses: [{ name: 'c', restartCount }] };
    create(pods, { metadata: { ...metadata, name }, spec: { ...spec, nodeName }, status });
  }
  const active = () => list(pods).filter(isPodActive);
  create(replicaSets, web(2));
  await eventually('two pods', () => active().length === 2);
  test.strictSame(
    active().map((pod) => pod.metadata?.name),
    ['a', 'b'],
  );
});
