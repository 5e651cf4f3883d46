import type { Test } from 'tap';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import * as refs from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { startScheduler, type SchedulerOptions } from '../scheduler.ts';

const { events, leases, namespaces, nodes, pods, replicaSets, services } = refs;
const others = [
  refs.podDisruptionBudgets,
  refs.persistentVolumeClaims,
  refs.persistentVolumes,
  refs.storageClasses,
  refs.csiNodes,
  refs.csiDrivers,
  refs.csiStorageCapacities,
  refs.volumeAttachments,
  refs.statefulSets,
  refs.replicationControllers,
  refs.resourceClaims,
  refs.deviceClasses,
  refs.resourceSlices,
  refs.deviceTaintRules,
  refs.podGroups,
];

/** Starts a scheduler, and a fake API server that has these nodes. */
export async function scheduledCluster(
  test: Test,
  nodeNames: readonly string[],
  options: Partial<SchedulerOptions> = {},
) {
  const server = new FakeApiServer([pods, nodes, services, replicaSets, namespaces, events, leases, ...others]);
  const client = createKubeClient({ servers: [await server.listen()] });
  for (const name of nodeNames) server.store.create(nodes, '', node(name));
  const scheduler = startScheduler({ client, identity: 'test', leaderElect: false, ...options });
  test.teardown(async () => {
    await scheduler.stop();
    await client.close();
    await server.close();
  });
  const create = (name: string, cpu: string): Pod =>
    server.store.create(pods, 'default', {
      metadata: { name },
      spec: { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }] },
    } as Pod);
  const get = (name: string): Pod => server.store.get(pods, 'default', name);
  const isBound = (name: string): boolean => get(name).spec?.nodeName !== undefined;
  return { server, scheduler, client, create, get, isBound };
}
export const node = (name: string): Node => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name } },
  status: { allocatable: { cpu: '4', memory: '8Gi', pods: '110' } },
});
