import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { nextTurn } from '../../../base/time/slices.ts';
import { claimFinalizer } from '../../../api/pods/pod-resource-claims.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../../api/types/resource-v1.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { deviceClasses, pods, resourceClaims, resourceSlices } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import type { KubeObject } from '../../../client/types.ts';
import { FakeInformers } from '../../manager/testing/fake-informers.ts';
import { clusterListers } from '../cache/cluster-listers.ts';
import { podInfoOf } from '../cache/pod-info.ts';
import { node, scheduledCluster } from '../testing/scheduled-cluster.ts';
import { ClaimBinder } from './claim-binder.ts';
import { ClusterDevices } from './cluster-devices.ts';

const slice = {
  metadata: { name: 's' },
  spec: {
    driver: 'gpu.example.com',
    nodeName: 'n2',
    pool: { name: 'n2', generation: 1, resourceSliceCount: 1 },
    devices: [{ name: 'gpu-0' }],
  },
};
const claim = {
  metadata: { name: 'gpu', namespace: 'default' },
  spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] } },
};

void t.test('a claim records the devices allocated to a pod, and is unreserved if binding the pod fails', async (t) => {
  const { server, get, isBound } = await scheduledCluster(t, ['n1', 'n2', 'n3']);
  const { store } = server;
  const claimNow = (): ResourceClaim => store.get(resourceClaims, 'default', 'gpu');
  const onFailure: unknown[] = [];
  server.intercept = (_, path) => {
    if (!path.endsWith('/pods/gone/binding')) return undefined;
    onFailure.push(claimNow().status?.reservedFor?.[0]?.name);
    return new FakeStatus(404, 'NotFound', 'pods "gone" not found', { kind: 'pods', name: 'gone' });
  };
  store.create(deviceClasses, '', { metadata: { name: 'gpu' }, spec: {} } as KubeObject);
  store.create(resourceSlices, '', slice);
  store.create(resourceClaims, 'default', claim);
  const create = (name: string): KubeObject =>
    store.create(pods, 'default', {
      metadata: { name },
      spec: {
        containers: [{ name: 'c', image: 'i', resources: { claims: [{ name: 'gpu' }] } }],
        resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }],
      },
    } as Pod);
  create('gone');
  await eventually('the binding fails', () => onFailure.length > 0);
  t.strictSame(onFailure[0], 'gone', 'the claim is reserved before the binding');
  await eventually('the claim is free', () => isDeepStrictEqual(claimNow().status?.reservedFor, []));
  store.delete(pods, 'default', 'gone', undefined);
  create('a');
  await eventually('the pod is bound', () => isBound('a'));
  t.equal(get('a').spec?.nodeName, 'n2');
  t.hasStrict(claimNow().status, {
    allocation: { devices: { results: [{ request: 'r', driver: 'gpu.example.com', pool: 'n2', device: 'gpu-0' }] } },
    reservedFor: [{ resource: 'pods', name: 'a' }],
  });
});

void t.test('a claim is unreserved if its pod is deleted while the device is being prepared', async (t) => {
  const { store } = (await scheduledCluster(t, ['n2'])).server;
  const isReserved = (): boolean =>
    (store.get(resourceClaims, 'default', 'gpu') as ResourceClaim).status?.reservedFor?.[0]?.name === 'a';
  const devices = [{ name: 'gpu-0', bindingConditions: ['Attached'] }];
  store.create(deviceClasses, '', { metadata: { name: 'gpu' }, spec: {} } as KubeObject);
  store.create(resourceSlices, '', { ...slice, spec: { ...slice.spec, devices } } as KubeObject);
  store.create(resourceClaims, 'default', claim);
  const spec = { containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] };
  store.create(pods, 'default', { metadata: { name: 'a' }, spec } as Pod);
  await eventually('the claim is reserved', isReserved);
  store.delete(pods, 'default', 'a', undefined);
  await t.resolves(eventually('the claim is free', () => !isReserved()));
});

void t.test('a slow response does not free a device that a later pod has reserved for the same claim', async (t) => {
  const informers = new FakeInformers();
  const clock = new TestClock();
  const listers = clusterListers((ref) => informers.informer(ref).lister);
  const devices = new ClusterDevices(listers, clock);
  const claimAt = (resourceVersion: string): ResourceClaim => ({
    ...claim,
    metadata: { ...claim.metadata, uid: 'gpu', resourceVersion, finalizers: [claimFinalizer] },
  });
  informers.set(deviceClasses, { metadata: { name: 'gpu' }, spec: {} });
  informers.set(resourceSlices, slice);
  informers.set(resourceClaims, claimAt('1'));
  let respond = (): void => {};
  const updateStatus = () => new Promise((resolve) => (respond = () => resolve(claimAt('2'))));
  const client = { resource: () => ({ updateStatus }) };
  const binder = new ClaimBinder(client as never, devices, clock, () => undefined, undefined as never);
  const reserve = (uid: string) => {
    const spec = { containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] };
    return binder.reserve(podInfoOf({ metadata: { uid, namespace: 'default' }, spec }), { node: node('n2') } as never);
  };
  const writing = reserve('first')?.preBind?.(new AbortController().signal);
  await nextTurn();
  // the watch shows the allocation and then its removal, both before the response
  devices.observe({ ...claimAt('2'), status: { allocation: {} } });
  informers.set(resourceClaims, claimAt('3'));
  reserve('second');
  respond();
  await writing;
  t.ok(devices.assumedFor(claimAt('3')));
});

void t.test('deleteClaim keeps a finalizer that another client has just added', async (t) => {
  const server = new FakeApiServer([resourceClaims]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(() => client.close().then(() => server.close()));
  const { store } = server;
  const cached = store.create(resourceClaims, 'default', { metadata: { name: 'gpu', finalizers: [claimFinalizer] } });
  const finalizers = [claimFinalizer, 'example.com/billing'];
  store.patch(resourceClaims, 'default', 'gpu', { metadata: { finalizers } }, '');
  const binder = new ClaimBinder(client, undefined as never, new TestClock(), () => undefined, undefined as never);
  await binder.deleteClaim(cached);
  const { metadata } = store.find(resourceClaims, 'default', 'gpu') ?? {};
  t.strictSame(metadata?.finalizers, ['example.com/billing']);
  t.ok(metadata?.deletionTimestamp);
});
