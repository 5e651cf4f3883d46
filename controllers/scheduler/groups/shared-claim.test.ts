import t, { type Test } from 'tap';
import type { ResourceClaim } from '../../../api/types/resource-v1.ts';
import * as refs from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { scheduledCluster } from '../testing/scheduled-cluster.ts';

const members = Array.from({ length: 64 }, (_, i) => `p${i}`).toSorted();

async function scheduleGang(t: Test, failures: number): Promise<void> {
  const nodes = ['n1', 'n2', 'n3'];
  const { server, get } = await scheduledCluster(t, nodes, { backoff: { backoffMsFirst: 20, backoffMsMax: 50 } });
  const { store } = server;
  let left = failures;
  server.intercept = (_, path) =>
    path.endsWith('/gpu/status') && left-- > 0 ? new FakeStatus(500, 'InternalError', 'not now') : undefined;
  store.create(refs.deviceClasses, '', { metadata: { name: 'gpu' }, spec: {} } as never);
  for (const name of nodes) {
    const pool = { name, generation: 1, resourceSliceCount: 1 };
    const spec = { driver: 'gpu.example.com', nodeName: name, pool, devices: [{ name: 'g0' }] };
    store.create(refs.resourceSlices, '', { metadata: { name }, spec } as never);
  }
  const requests = [{ name: 'r', exactly: { deviceClassName: 'gpu' } }];
  store.create(refs.resourceClaims, 'default', { metadata: { name: 'gpu' }, spec: { devices: { requests } } } as never);
  const schedulingPolicy = { gang: { minCount: members.length } };
  store.create(refs.podGroups, 'default', { metadata: { name: 'g' }, spec: { schedulingPolicy } } as never);
  const spec = {
    containers: [{ name: 'c', image: 'i' }],
    schedulingGroup: { podGroupName: 'g' },
    resourceClaims: [{ name: 'x', resourceClaimName: 'gpu' }],
  };
  for (const name of members) store.create(refs.pods, 'default', { metadata: { name }, spec } as never);

  await eventually('all pods are bound', () => members.every((name) => get(name).spec?.nodeName));
  if (failures === 0)
    t.notMatch(JSON.stringify(store.list(refs.events, 'default')), /FailedScheduling/, 'no binding has failed');
  const { status } = store.get(refs.resourceClaims, 'default', 'gpu') as ResourceClaim;
  const pools = status?.allocation?.devices?.results?.map(({ pool }) => pool);
  t.strictSame([...new Set(members.map((name) => get(name).spec?.nodeName))], pools, 'all are on the device’s node');
  t.strictSame(status?.reservedFor?.map(({ name }) => name).toSorted(), members);
}

void t.test('the pods of a gang share a claim that is not allocated yet', (t) => scheduleGang(t, 0));
void t.test('the pods of a gang share a claim whose first allocations cannot be written', (t) => scheduleGang(t, 2));
