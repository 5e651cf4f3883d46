import t, { type Test } from 'tap';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import { bindCompleted } from '../../api/volumes/binding.ts';
import * as refs from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import type { SchedulerOptions } from './scheduler.ts';
import { scheduledCluster } from './testing/scheduled-cluster.ts';

const { persistentVolumeClaims, pods, resourceClaims } = refs;
const claimsPath = '/apis/resource.k8s.io/v1/resourceclaims';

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
  const createPod = (name: string, need: 'device' | 'volume', claimName = name): void => {
    const needs =
      need === 'device'
        ? { resourceClaims: [{ name: 'gpu', resourceClaimName: claimName }] }
        : { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] };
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

void t.test('the late end of a reservation does not free a device that another pod has reserved since', async (t) => {
  const steps: string[] = [];
  let endBinding = (): void => {};
  const slow = {
    preBind: () => new Promise<void>((resolve) => ((endBinding = resolve), steps.push('binding'))),
    unreserve: () => void steps.push('unreserved'),
  };
  const neverPermitted = { permit: () => new Promise<void>(() => {}) };
  const { store, createPod, isRefused } = await scarceCluster(t, {
    reservePlugins: [
      { name: 'Hold', reserve: ({ pod }) => (steps.push(pod.metadata?.name ?? '') === 1 ? slow : neverPermitted) },
    ],
  });
  createPod('a', 'device');
  await eventually('a has written its claim', () => steps.includes('binding'));
  store.delete(pods, 'default', 'a', undefined);
  store.patch(resourceClaims, 'default', 'a', { status: null }, '');
  // the watch shows this new claim only after the deallocation
  store.create(resourceClaims, 'default', { metadata: { name: 'empty' }, spec: {} } as KubeObject);
  createPod('marker', 'device', 'empty');
  await eventually('the claim is seen to be deallocated', () => steps.includes('marker'));
  createPod('successor', 'device', 'a');
  await eventually('its successor holds the device', () => steps.includes('successor'));
  endBinding();
  await eventually('the reservation of a ends', () => steps.includes('unreserved'));
  createPod('b', 'device');
  await eventually('a decision', () => steps.includes('b') || isRefused('b'));
  t.notOk(steps.includes('b'));
});

/** Like `scarceCluster`, but the scheduler's watch of ResourceClaims is down after it has seen them. */
async function clusterWithStaleClaims(test: Test, refuse: (path: string) => boolean = () => false) {
  const cluster = await scarceCluster(test);
  const { server } = cluster;
  // a relist proves that the cache has all objects
  const lists = (): number => server.requests.filter((line) => /resourceclaims\?(?!.*watch=true)/.test(line)).length;
  const relist = async (): Promise<void> => {
    const before = lists();
    server.store.compact();
    server.dropWatches();
    server.intercept = () => undefined;
    await eventually('the claims are listed and watched', () => lists() > before && server.isWatched(claimsPath));
  };
  await eventually('the claims are watched', () => server.isWatched(claimsPath));
  await relist();
  const down = new FakeStatus(500, 'InternalError', 'down');
  server.intercept = (_, path) => (path === claimsPath || refuse(path) ? down : undefined);
  server.dropWatches();
  return { ...cluster, relist };
}

void t.test('a device stays taken after a failed binding, although the cache lacks its allocation', async (t) => {
  const { store, createPod, isBound, isRefused } = await clusterWithStaleClaims(t, (path) =>
    path.endsWith('/a/binding'),
  );
  const statusOf = (name: string) => (store.get(resourceClaims, 'default', name) as ResourceClaim).status;
  createPod('a', 'device');
  await eventually('the binding has failed', () => statusOf('a')?.reservedFor?.length === 0);
  store.delete(pods, 'default', 'a', undefined);
  createPod('b', 'device');
  await eventually('a decision', () => isBound('b') || isRefused('b'));
  t.ok(statusOf('a')?.allocation);
  t.equal(statusOf('b')?.allocation, undefined);
});

void t.test('a device is free again if its claim is allocated and deallocated while the watch is down', async (t) => {
  const { store, createPod, isBound, relist } = await clusterWithStaleClaims(t);
  createPod('a', 'device');
  await eventually('a is bound', () => isBound('a'));
  store.delete(pods, 'default', 'a', undefined);
  store.patch(resourceClaims, 'default', 'a', { status: null }, '');
  await relist();
  createPod('b', 'device');
  await t.resolves(eventually('b is bound', () => isBound('b')));
});

for (const provisioner of ['example.com/disks', 'kubernetes.io/no-provisioner']) {
  void t.test(`pods that share an unbound claim of ${provisioner} get one volume without a failure`, async (t) => {
    const placed: string[] = [];
    const { promise: permitted, resolve: permit } = Promise.withResolvers<void>();
    const hold = { permit: () => permitted };
    const { server, get } = await scheduledCluster(t, ['n1', 'n2'], {
      reservePlugins: [{ name: 'Hold', reserve: (_, { name }) => (placed.push(name), hold) }],
    });
    const { store } = server;
    const put = (ref: ResourceRef, name: string, fields: object): KubeObject =>
      store.create(ref, ref.namespaced ? 'default' : '', { metadata: { name }, ...fields });
    const putVolume = (name: string): void => {
      const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] };
      const spec = { storageClassName: 'late', nodeAffinity: { required: { nodeSelectorTerms: [term] } } };
      put(refs.persistentVolumes, name, { spec, status: { phase: 'Available' } });
    };
    const isStatic = provisioner.endsWith('no-provisioner');
    if (isStatic) ['n1', 'n2'].forEach(putVolume);
    put(refs.storageClasses, 'late', { provisioner, volumeBindingMode: 'WaitForFirstConsumer' });
    put(persistentVolumeClaims, 'shared', { spec: { storageClassName: 'late' } });
    const containers = [{ name: 'c', resources: { requests: { cpu: '1' } } }];
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'shared' } }];
    for (const name of ['a', 'b']) put(pods, name, { spec: { containers, volumes } });
    await eventually('both pods have a node', () => placed.length === 2);
    const [volumeName = ''] = placed;
    t.strictSame(placed, [volumeName, volumeName]);

    // the fake server does not check the resourceVersion of a patch
    let patches = 0;
    const conflict = new FakeStatus(409, 'Conflict', 'modified');
    server.intercept = (method, path) =>
      method === 'PATCH' && path.includes('/persistentvolume') && patches++ > 0 ? conflict : undefined;
    permit();
    const isReread = (line: string): boolean => /^GET .*persistentvolume(claim)?s\//.test(line);
    await eventually('the second write has met the first', () => server.requests.some(isReread));
    if (!isStatic) putVolume(volumeName);
    const bound = { metadata: { annotations: { [bindCompleted]: 'yes' } }, spec: { volumeName } };
    store.patch(persistentVolumeClaims, 'default', 'shared', bound, '');
    await eventually('both are bound', () => ['a', 'b'].every((name) => get(name).spec?.nodeName === volumeName));
    t.equal(placed.length, 2, 'no pod needs a second attempt');
  });
}
