import t from 'tap';
import type { ReplicationController } from '../../../api/types/core-v1.ts';
import { pods, replicationControllers } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster, template } from '../testing/cluster.ts';

void t.test(
  'a ReplicationController creates its pods, and releases and replaces one that stops matching',
  async (test) => {
    const controllers = ['replicationcontroller-controller'];
    const { create, patch, list, store, runPods } = await startCluster(test, { controllers, leaderElect: false });
    create(replicationControllers, {
      metadata: { name: 'rc', namespace: 'default' },
      spec: { replicas: 2, selector: { app: 'web' }, template: template('web:1') },
    });
    const status = (): ReplicationController['status'] =>
      (store.get(replicationControllers, 'default', 'rc') as ReplicationController).status;
    await eventually('two pods are ready', () => {
      runPods();
      return status()?.readyReplicas === 2;
    });
    const [pod] = list(pods);
    test.hasStrict(pod?.metadata?.ownerReferences, [{ apiVersion: 'v1', kind: 'ReplicationController', name: 'rc' }]);
    patch(pods, pod?.metadata?.name ?? '', { metadata: { labels: { app: 'other' } } });
    await eventually('one pod is released and replaced', () => {
      const released = list(pods).find(({ metadata }) => metadata?.name === pod?.metadata?.name);
      return list(pods).length === 3 && (released?.metadata?.ownerReferences ?? []).length === 0;
    });
    await eventually('the status counts only the two matching pods', () => status()?.replicas === 2);
  },
);
