import t from 'tap';
import type { Test } from 'tap';
import { ifFound } from '../../../client/api-errors.ts';
import { configMaps } from '../../../client/resources.ts';
import { startTestServer, testLog } from '../../../testing/api-server.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startControllerManager } from '../controller-manager.ts';
import type { KubeClient, KubeObject, ResourceClient, ResourceRef } from '../../../client/types.ts';

/** Creates an owner and its dependent. After each read by the collector, another client patches the object. */
async function start(test: Test, nextPatch: () => object, finalizers: string[] = []) {
  const server = await startTestServer();
  const client = await server.kubeClient();
  const maps = client.resource(configMaps);
  const { metadata } = await maps.create({ metadata: { name: 'owner' } }, 'default');
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata?.uid ?? '' }];
  await maps.create({ metadata: { name: 'dependent', ownerReferences, finalizers } }, 'default');
  const resource: KubeClient['resource'] = <T extends KubeObject>(ref: ResourceRef): ResourceClient<T> => {
    const own = client.resource<T>(ref, { metadataOnly: true });
    const get = own.get.bind(own);
    own.get = async (name, namespace) => {
      const found = await get(name, namespace);
      await maps.patch(name, 'merge', nextPatch(), namespace);
      return found;
    };
    return own;
  };
  let retries = 0;
  const manager = startControllerManager({
    client: { ...client, resource, scoped: undefined },
    identity: 'm1',
    leaderElect: false,
    controllers: ['garbage-collector-controller'],
    queueMetrics: { retried: () => void retries++ },
    log: testLog,
  });
  test.teardown(async () => {
    await manager.stop();
    await server.stop();
  });
  return { maps, find: (name: string) => ifFound(maps.get(name, 'default')), hasRetried: () => retries > 0 };
}

for (const propagationPolicy of ['Background', 'Foreground', 'Orphan'] as const) {
  void t.test(`constant updates do not hold up a deletion with the policy ${propagationPolicy}`, async (test) => {
    let writes = 0;
    const { maps, find } = await start(test, () => ({ data: { writes: String(writes++) } }));
    await maps.delete('owner', 'default', { propagationPolicy });
    await eventually('the owner is gone', async () => !(await find('owner')));
    await eventually('nothing refers to it', async () => !(await find('dependent'))?.metadata?.ownerReferences);
    test.equal((await find('dependent')) !== undefined, propagationPolicy === 'Orphan');
  });
}

for (const finalizers of [[], ['foregroundDeletion'], ['orphan']]) {
  void t.test(
    `a dependent with finalizers [${finalizers.join()}] stays if it is released just in time`,
    async (test) => {
      const { maps, hasRetried } = await start(test, () => ({ metadata: { ownerReferences: null } }), finalizers);
      await maps.delete('owner', 'default');
      await eventually('the deletion is refused', hasRetried);
      test.equal((await maps.get('dependent', 'default')).metadata?.deletionTimestamp, undefined);
    },
  );
}
