import t from 'tap';
import { podGroups, pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('a deleted pod group stays while it has pods that have not ended', async (test) => {
  const controllers = ['podgroup-protection-controller'];
  const { store, create, client, patch } = await startCluster(test, { controllers, leaderElect: false });
  const finalizers = ['scheduling.k8s.io/podgroup-protection'];
  for (const name of ['used', 'unused']) create(podGroups, { metadata: { name, finalizers } });
  for (const name of ['a', 'b'])
    create(pods, { metadata: { name }, spec: { schedulingGroup: { podGroupName: 'used' } } });
  for (const name of ['used', 'unused']) await client.resource(podGroups).delete(name, 'default');
  const names = (): (string | undefined)[] => store.list(podGroups, 'default').map(({ metadata }) => metadata?.name);
  await eventually('the unused one is gone', () => names().length === 1);
  await client.resource(pods).delete('a', 'default');
  test.strictSame(names(), ['used']);
  patch(pods, 'b', { status: { phase: 'Succeeded' } });
  await eventually('both are gone', () => names().length === 0);
});
