import t, { type Test } from 'tap';
import * as refs from '../../client/resources.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import type { SchedulerOptions } from './scheduler.ts';
import { scheduledCluster } from './testing/scheduled-cluster.ts';

const { persistentVolumeClaims, pods, resourceClaims } = refs;

/** Starts a scheduler with one node, one device and one volume. The pods `a` and `b` have their own claims for both. */
async function scarceCluster(test: Test, options: Partial<SchedulerOptions> = {}) {
  const { server, get, isBound } = await scheduledCluster(test, ['n1'], {
    backoff: { backoffMsFirst: 10 },
    ...options,
  });
  const { store } = server;
  const put = (ref: ResourceRef, name: string, fields: object): KubeObject =>
    store.create(ref, ref.namespaced ? 'default' : '', { metadata: { name }, ...fields });
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
  put(refs.resourceSlices, 's', { spec: { driver: 'd', nodeName: 'n1', pool, devices: [{ name: 'only' }] } });
  put(refs.deviceClasses, 'gpu', { spec: {} });
  const provisioner = 'kubernetes.io/no-provisioner';
  put(refs.storageClasses, 'late', { provisioner, volumeBindingMode: 'WaitForFirstConsumer' });
  const size = { storage: '1Gi' };
  const storage = { storageClassName: 'late', accessModes: ['ReadWriteOnce'] };
  put(refs.persistentVolumes, 'only', { spec: { ...storage, capacity: size }, status: { phase: 'Available' } });
  for (const name of ['a', 'b']) {
    const requests = [{ name: 'r', exactly: { deviceClassName: 'gpu' } }];
    put(resourceClaims, name, { spec: { devices: { requests } } });
    put(persistentVolumeClaims, name, { spec: { ...storage, resources: { requests: size } } });
  }
  const createPod = (name: string, need: 'device' | 'volume'): void => {
    const needs =
      need === 'device'
        ? { resourceClaims: [{ name: 'gpu', resourceClaimName: name }] }
        : { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: name } }] };
    put(pods, name, { spec: { containers: [], ...needs } });
  };
  const isRefused = (name: string): boolean => get(name).status?.conditions?.[0]?.reason === 'Unschedulable';
  return { server, store, createPod, isBound, isRefused };
}

for (const need of ['device', 'volume'] as const) {
  void t.test(`a pod that waits for a reserved ${need} is tried again when the reservation ends`, async (t) => {
    const reserved: unknown[] = [];
    const neverPermitted = { permit: () => new Promise<void>(() => {}) };
    const { store, createPod, isRefused } = await scarceCluster(t, {
      reservePlugins: [{ name: 'Hold', reserve: ({ pod }) => (reserved.push(pod.metadata?.name), neverPermitted) }],
    });
    createPod('a', need);
    await eventually('a holds it', () => reserved.includes('a'));
    createPod('b', need);
    await eventually('b is refused', () => isRefused('b'));
    store.delete(pods, 'default', 'a', undefined);
    await t.resolves(eventually('b holds it', () => reserved.includes('b')));
  });
}
