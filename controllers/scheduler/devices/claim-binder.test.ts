import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../../api/types/resource-v1.ts';
import { deviceClasses, pods, resourceClaims, resourceSlices } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import type { KubeObject } from '../../../client/types.ts';
import { scheduledCluster } from '../testing/scheduled-cluster.ts';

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
