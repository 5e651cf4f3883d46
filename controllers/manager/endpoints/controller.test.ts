import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../../base/clock.ts';
import { endpoints, endpointSlices, nodes, pods, services } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster, template } from '../testing/cluster.ts';

const controllers = ['endpoints-controller', 'endpointslice-controller', 'endpointslice-mirroring-controller'];
const spec = { selector: { app: 'web' }, ports: [{ port: 80 }] };

async function start(test: Test) {
  const cluster = await startCluster(test, { controllers, leaderElect: false });
  const addPod = (name: string): void => {
    const pod = template('web:1');
    cluster.create(pods, { ...pod, metadata: { ...pod.metadata, name } });
    cluster.runPods();
  };
  const haveAddresses = (count: number) => (): boolean =>
    cluster.list(endpoints).some(({ subsets }) => subsets?.[0]?.addresses?.length === count) &&
    cluster.list(endpointSlices).some((slice) => slice.endpoints?.length === count);
  return { ...cluster, addPod, haveAddresses };
}

void t.test('endpoints follow the pods while a finalizer holds a deleted Service', async (test) => {
  const { store, create, addPod, haveAddresses } = await start(test);
  create(services, { metadata: { name: 'web', finalizers: ['example.com/load-balancer'] }, spec });
  addPod('a');
  await eventually('one address', haveAddresses(1));
  store.delete(services, 'default', 'web', undefined);
  addPod('b');
  await eventually('two addresses', haveAddresses(2));
  addPod('c');
  await eventually('three addresses', haveAddresses(3));
  test.ok(store.get(services, 'default', 'web').metadata?.deletionTimestamp);
});

void t.test('Endpoints that a user wrote are deleted with their Service, but not before it exists', async (test) => {
  const { store, create, addPod, haveAddresses } = await start(test);
  for (const name of ['db', 'early']) create(endpoints, { metadata: { name } });
  create(services, { metadata: { name: 'db' }, spec: { ports: spec.ports } });
  create(services, { metadata: { name: 'web' }, spec });
  addPod('a');
  await eventually('the controllers run', haveAddresses(1));
  store.delete(services, 'default', 'db', undefined);
  await eventually('the Endpoints are deleted', () => !store.find(endpoints, 'default', 'db'));
  test.ok(store.find(endpoints, 'default', 'early'));
});

void t.test('mirrored slices follow deleted Endpoints that a finalizer holds', async (test) => {
  const { store, create, patch, haveAddresses } = await start(test);
  const subsets = (...ips: string[]) => [{ addresses: ips.map((ip) => ({ ip })) }];
  create(services, { metadata: { name: 'db' }, spec: { ports: spec.ports } });
  create(endpoints, { metadata: { name: 'db', finalizers: ['example.com/slow'] }, subsets: subsets('10.0.0.1') });
  await eventually('one address', haveAddresses(1));
  store.delete(endpoints, 'default', 'db', undefined);
  patch(endpoints, 'db', { subsets: subsets('10.0.0.1', '10.0.0.2') });
  await eventually('two addresses', haveAddresses(2));
  test.ok(store.get(endpoints, 'default', 'db').metadata?.deletionTimestamp);
});

void t.test('orphaned slices outlive their Service', async (test) => {
  const { store, create, patch, list, addPod, haveAddresses } = await start(test);
  create(services, { metadata: { name: 'web', finalizers: ['orphan'] }, spec });
  addPod('a');
  await eventually('one address', haveAddresses(1));
  store.delete(services, 'default', 'web', { propagationPolicy: 'Orphan' });
  addPod('b');
  await eventually('two addresses', haveAddresses(2));
  patch(endpointSlices, list(endpointSlices)[0]?.metadata?.name ?? '', { metadata: { ownerReferences: null } });
  create(services, { metadata: { name: 'later' }, spec });
  await eventually('a second slice', () => list(endpointSlices).length === 2);
  patch(services, 'web', { metadata: { finalizers: null } });
  store.delete(services, 'default', 'later', undefined);
  await eventually('only one slice is left', () => list(endpoints).length === 0 && list(endpointSlices).length === 1);
  test.hasStrict(list(endpointSlices), [{ metadata: { labels: { 'kubernetes.io/service-name': 'web' } } }]);
});

void t.test('an endpoint follows the zone of a Node that appears after its pod', async (test) => {
  const { create, list, patch, addPod, haveAddresses } = await start(test);
  const inZone = (zone: string) => ({ metadata: { name: 'n1', labels: { 'topology.kubernetes.io/zone': zone } } });
  const zone = () => list(endpointSlices)[0]?.endpoints?.[0]?.zone;
  create(services, { metadata: { name: 'web' }, spec });
  addPod('a');
  await eventually('one address', haveAddresses(1));
  await sleep(100); // the slice's own event causes one more sync
  create(nodes, inZone('a'));
  await test.resolves(eventually('the first zone', () => zone() === 'a'));
  patch(nodes, 'n1', inZone('b'));
  await test.resolves(eventually('the changed zone', () => zone() === 'b'));
});
