import { readFileSync } from 'node:fs';
import t from 'tap';
import type { Test } from 'tap';
import { conditionOf } from '../../api/meta/conditions.ts';
import type { Node, Service } from '../../api/types/core-v1.ts';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { events, nodes, services } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { startControllerManager } from '../manager/controller-manager.ts';
import type { CloudSettings } from './cloud-settings.ts';
import { startCloud } from './cloud-controllers.ts';
import myProvider from './example/my-provider.ts';
import { providerChecks } from './provider-conformance.ts';
import type { CloudProvider, ProviderContext, ProviderFactory, Route } from './provider.ts';
import { nodeInput } from './service/plan.ts';

const context: ProviderContext = { clusterName: 'test', log: silentLog, services: () => [], warn: () => {} };
const node1: Node = { metadata: { name: 'node-1' } };

void t.test('the example provider matches its copy in the docs, and passes the provider checks', async (t) => {
  const page = readFileSync('docs/guides/cloud-providers.md', 'utf8');
  const shown = /```ts\n(import .*?)```/s.exec(page)?.[1] ?? '';
  const source = readFileSync('controllers/cloud/example/my-provider.ts', 'utf8');
  t.equal(shown.replaceAll('./kuorum/api/', '../../../api/').replaceAll('./kuorum/controllers/cloud/', '../'), source);
  t.ok(source.split('\n').length <= 60);
  for (const { title, run } of providerChecks(myProvider(context), { node: node1 })) await t.resolves(run(), title);
});

void t.test('a provider that does not delete its load balancers fails the provider checks', async (t) => {
  const good = myProvider(context);
  const bad = { ...good, loadBalancers: good.loadBalancers && { ...good.loadBalancers, delete: async () => {} } };
  const results = await Promise.allSettled(providerChecks(bad).map(({ run }) => run()));
  t.strictSame(
    results.map(({ status }) => status),
    ['fulfilled', 'fulfilled', 'fulfilled', 'rejected'],
  );
});

async function startCluster(t: Test, provider: ProviderFactory, more: Partial<CloudSettings> = {}) {
  const server = new FakeApiServer([nodes, services, events]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const settings = { nodeMonitorPeriodMs: 20, clusterCidrs: ['10.244.0.0/16'], ...more };
  const cloud = await startCloud({ provider, client, clusterName: 'test', settings, log: silentLog });
  const { factories } = cloud;
  const manager = startControllerManager({ client, identity: 'm', leaderElect: false, factories, log: silentLog });
  t.teardown(async () => {
    await manager.stop();
    await cloud.stop();
    await client.close();
    await server.close();
  });
  const { store } = server;
  const reasons = (): (string | undefined)[] =>
    store.list(events, 'default').map((event) => (event as { reason?: string }).reason);
  return { server, store, client, reasons, manager, factories };
}

const condition = (status: string) => ({ conditions: [{ type: 'Ready', status }] });

void t.test('nodes get their machines’ metadata, and are deleted when the machine is gone', async (t) => {
  const machines = new Map([
    ['node-1', 'runs'],
    ['no-range', 'runs'],
  ]);
  const routes: Route[] = [
    { node: 'gone', cidr: '10.244.9.0/24' },
    { node: 'other', cidr: '192.0.2.0/24' },
  ];
  const provider: CloudProvider = {
    name: 'test',
    instances: {
      exists: async ({ metadata }) => machines.has(metadata?.name ?? ''),
      isShutDown: async ({ metadata }) => machines.get(metadata?.name ?? '') === 'off',
      metadata: async ({ metadata }) => ({
        providerId: `test://${metadata?.name}`,
        zone: 'a',
        addresses: [{ type: 'ExternalIP', address: '192.0.2.7' }],
      }),
    },
    routes: {
      list: async () => [...routes],
      create: async (route) => void routes.push(route),
      delete: async ({ cidr }) =>
        void routes.splice(
          routes.findIndex((each) => each.cidr === cidr),
          1,
        ),
    },
  };
  const { store } = await startCluster(t, () => provider);
  const taint = { key: 'node.cloudprovider.kubernetes.io/uninitialized', effect: 'NoSchedule' };
  const created: Node = {
    metadata: { name: 'node-1' },
    spec: { taints: [taint, { key: 'own', effect: 'NoSchedule' }], podCIDRs: ['10.244.1.0/24'] },
    status: { ...condition('True'), addresses: [{ type: 'Hostname', address: 'node-1' }] },
  };
  store.create(nodes, '', { metadata: { name: 'no-range' }, status: condition('True') } as Node);
  store.create(nodes, '', created);
  const node = (): Node => store.get(nodes, '', 'node-1');
  const taints = (): (string | undefined)[] => (node().spec?.taints ?? []).map(({ key }) => key);
  await eventually('the taint is removed', () => taints().join() === 'own');
  t.equal(node().spec?.providerID, 'test://node-1');
  t.equal(node().metadata?.labels?.['topology.kubernetes.io/zone'], 'a');
  t.strictSame(
    node().status?.addresses?.map(({ type }) => type),
    ['ExternalIP', 'Hostname'],
  );
  await eventually('each node has a route', () => {
    const cidrs = routes.map(({ cidr }) => cidr).toSorted();
    return cidrs.join() === '10.244.1.0/24,192.0.2.0/24';
  });

  const hasCondition = (name: string): boolean =>
    conditionOf(store.get(nodes, '', name) as Node, 'NetworkUnavailable') !== undefined;
  await eventually('a condition reports the route', () => hasCondition('node-1'));
  t.notOk(hasCondition('no-range'), 'a node without a pod CIDR has no route to report');
  store.delete(nodes, '', 'no-range', {});

  machines.set('node-1', 'off');
  store.patch(nodes, '', 'node-1', { status: condition('Unknown') }, '');
  await eventually('a taint marks a machine that is off', () =>
    taints().includes('node.cloudprovider.kubernetes.io/shutdown'),
  );
  store.patch(nodes, '', 'node-1', { status: condition('True') }, '');
  await eventually('the taint is removed when the node is ready', () => taints().join() === 'own');

  store.patch(nodes, '', 'node-1', { status: { addresses: created.status?.addresses } }, '');
  await eventually('addresses that a kubelet has overwritten return', () => node().status?.addresses?.length === 2);

  machines.delete('node-1');
  store.patch(nodes, '', 'node-1', { status: condition('Unknown') }, '');
  await eventually('the Node is deleted when its machine is gone', () => store.list(nodes, '').length === 0);
});

void t.test('with CloudAllocator, new nodes get their pod CIDRs from the provider', async (t) => {
  const provider: CloudProvider = {
    name: 'test',
    instances: {
      exists: async () => true,
      isShutDown: async () => false,
      metadata: async ({ metadata }) => ({
        providerId: `test://${metadata?.name}`,
        addresses: [],
        podCidrs: ['10.7.0.0/24', 'fd00:7::/64'],
      }),
    },
  };
  const { store } = await startCluster(t, () => provider, { takesNodeRanges: true });
  store.create(nodes, '', node1);
  const ranges = (): string => String((store.get(nodes, '', 'node-1') as Node).spec?.podCIDRs);
  await eventually('the node has its pod CIDRs', () => ranges() === '10.7.0.0/24,fd00:7::/64');
});

void t.test('a Service has a load balancer only while it needs one, and an event reports the deletion', async (t) => {
  const provider = myProvider({ ...context });
  const { store, reasons } = await startCluster(t, () => provider);
  const create = (name: string, more: object = {}): void => {
    const created: Service = { metadata: { name }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...more } };
    store.create(services, 'default', created);
  };
  const service = (name: string): Service => store.get(services, 'default', name);
  const ip = (name: string): string | undefined => service(name).status?.loadBalancer?.ingress?.[0]?.ip;
  const served: Service = {
    metadata: { name: 'served', finalizers: ['service.kubernetes.io/load-balancer-cleanup'] },
    spec: { type: 'LoadBalancer', loadBalancerClass: 'example.com/lb' },
    status: { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } },
  };
  store.create(services, 'other', served);
  create('a');
  create('b');
  create('other', { loadBalancerClass: 'example.com/lb' });
  await eventually('both have an address', () => ip('a') !== undefined && ip('b') !== undefined);
  t.not(ip('a'), ip('b'));
  t.strictSame(service('a').metadata?.finalizers, ['service.kubernetes.io/load-balancer-cleanup']);

  store.patch(services, 'default', 'a', { spec: { type: 'ClusterIP' } }, '');
  await eventually('its load balancer is deleted', () => service('a').metadata?.finalizers?.length === 0);
  t.equal(ip('a'), undefined);
  t.equal(await provider.loadBalancers?.get(service('a')), undefined);
  t.equal(ip('other'), undefined);
  t.hasStrict(store.get(services, 'other', 'served'), served, 'another controller may use the same finalizer');
  await eventually('an event reports the deletion', () => reasons().includes('DeletedLoadBalancer'));

  store.delete(services, 'default', 'b', {});
  await eventually(
    'a deleted Service is removed after its load balancer',
    () => store.list(services, 'default').length === 2,
  );
  t.equal(await provider.loadBalancers?.get({ metadata: { name: 'b', namespace: 'default' } }), undefined);
});

void t.test(
  'after any edits, the load balancers are those of the Services, also if finalizers were lost',
  async (t) => {
    const balancers = new Set<string | undefined>();
    const loadBalancers = {
      get: async () => undefined,
      ensure: async ({ metadata }: Service) => (balancers.add(metadata?.uid), { ingress: [{ ip: '192.0.2.1' }] }),
      update: async () => {},
      delete: async ({ metadata }: Service) => void balancers.delete(metadata?.uid),
    };
    const { store } = await startCluster(t, () => ({ name: 'test', loadBalancers }));
    const all = (): Service[] => store.list(services, 'default');
    const random = seededRandom(1);
    const pick = <T>(...items: T[]): T => items[Math.floor(random.next() * items.length)]!;
    for (let step = 0; step < 60; step++) {
      for (let edits = pick(1, 2, 3); edits > 0; edits--) {
        const name = pick('a', 'b');
        const spec = { type: pick('LoadBalancer', 'LoadBalancer', 'ClusterIP'), ports: [{ port: 80 }] };
        if (!all().some(({ metadata }) => metadata?.name === name))
          store.create(services, 'default', { metadata: { name }, spec } as Service);
        else if (pick(true, false, false)) store.delete(services, 'default', name, {});
        else store.patch(services, 'default', name, { metadata: pick({}, { finalizers: [] }), spec }, '');
      }
      await eventually(`step ${step} settles`, () => {
        const wanted = all().filter(({ spec }) => spec?.type === 'LoadBalancer');
        const isDone = ({ metadata }: Service): boolean =>
          balancers.has(metadata?.uid) && metadata?.finalizers?.length === 1 && !metadata.deletionTimestamp;
        return balancers.size === wanted.length && wanted.every(isDone);
      });
    }
    t.pass();
  },
);

void t.test('a provider still sees the current Services after the controller manager is restarted', async (t) => {
  let given = context;
  const { store, client, manager, factories } = await startCluster(t, (own) => {
    given = own;
    return { name: 'test' };
  });
  store.create(services, 'default', { metadata: { name: 'a' } });
  await eventually('the provider sees one Service', () => given.services().length === 1);
  await manager.stop();
  store.create(services, 'default', { metadata: { name: 'b' } });
  const next = startControllerManager({ client, identity: 'm', leaderElect: false, factories, log: silentLog });
  await t.resolves(eventually('the provider sees both Services', () => given.services().length === 2));
  await next.stop();
});

void t.test('a load balancer gets the changes of nodes that happen during a call of the provider', async (t) => {
  const targets: number[] = [];
  const update = async (_: Service, given: readonly Node[]): Promise<void> => {
    targets.push(given.length);
    if (targets.length === 1) store.create(nodes, '', { ...node1, status: condition('True') } as Node);
    if (targets.length === 2) store.delete(nodes, '', 'node-1', {});
    await sleep(100);
  };
  const ensure = (service: Service, given: readonly Node[]) =>
    update(service, given).then(() => ({ ingress: [{ ip: '192.0.2.1' }] }));
  const loadBalancers = { get: async () => undefined, ensure, update, delete: async () => {} };
  const { store } = await startCluster(t, () => ({ name: 'test', loadBalancers }));
  const metadata = { name: 'a', finalizers: ['service.kubernetes.io/load-balancer-cleanup'] };
  store.create(services, 'default', { metadata, spec: { type: 'LoadBalancer' } } as Service);
  await eventually('three calls', () => targets.length === 3);
  t.strictSame(targets, [0, 1, 0]);
});

void t.test('a load balancer gets a node back that returns after a failed update', async (t) => {
  const targets: number[] = [];
  const addNode = () => store.create(nodes, '', { ...node1, status: condition('True') } as Node);
  const ensure = async (_: Service, given: readonly Node[]) => {
    targets.push(given.length);
    return { ingress: [{ ip: '192.0.2.1' }] };
  };
  const update = async (service: Service, given: readonly Node[]): Promise<void> => {
    await ensure(service, given);
    if (given.length > 0) return;
    addNode();
    throw new Error('timeout');
  };
  const loadBalancers = { get: async () => undefined, ensure, update, delete: async () => {} };
  const { store } = await startCluster(t, () => ({ name: 'test', loadBalancers }));
  addNode();
  store.create(services, 'default', { metadata: { name: 'a' }, spec: { type: 'LoadBalancer' } } as Service);
  await eventually('the node is a target', () => targets.at(-1) === 1);
  targets.length = 0;
  store.delete(nodes, '', 'node-1', {});
  await t.resolves(eventually('it is a target again', () => targets.includes(0) && targets.at(-1) === 1));
});

void t.test('a Service gets its address again if its type is changed back after a failed cleanup', async (t) => {
  const good = myProvider(context);
  // like the API server, clear the status when the type changes
  const setType = (type: string): void =>
    void store.patch(services, 'default', 'a', { spec: { type }, status: { loadBalancer: null } }, '');
  const failToDelete = async (): Promise<void> => {
    setType('LoadBalancer');
    throw new Error('the cloud is busy');
  };
  const loadBalancers = good.loadBalancers && { ...good.loadBalancers, delete: failToDelete };
  const { store } = await startCluster(t, () => ({ ...good, loadBalancers }));
  const created: Service = { metadata: { name: 'a' }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } };
  store.create(services, 'default', created);
  const service = (): Service => store.get(services, 'default', 'a');
  const hasAddress = (): boolean => service().status?.loadBalancer?.ingress !== undefined;
  await eventually('it has an address', hasAddress);
  setType('NodePort');
  t.notOk(hasAddress());
  await eventually('it has an address again', hasAddress);
});

void t.test('the guide to the real controllers keeps the cloud controllers running', async (t) => {
  const { factories } = await startCluster(t, () => ({ name: 'test' }));
  const kept = /controllers: (.*)/.exec(readFileSync('docs/guides/standard-parts.md', 'utf8'))?.[1]?.split(',');
  const others = Object.keys(factories).filter((name) => !kept?.includes(name));
  t.strictSame(others, ['node-ipam-controller']);
});

void t.test('nodeInput changes only if load balancers need an update', async (t) => {
  const ready = { ...node1, status: condition('True') };
  t.strictSame(nodeInput({ ...ready, metadata: { name: 'node-1', labels: { a: 'b' } } }), nodeInput(ready));
  t.strictNotSame(nodeInput(node1), nodeInput(ready));
  t.strictNotSame(nodeInput({ ...node1, spec: { providerID: 'test://1' } }), nodeInput(node1));
});

void t.test('an event says why a node that the provider does not know stays uninitialized', async (t) => {
  const { store, reasons } = await startCluster(t, myProvider);
  const taints = [{ key: 'node.cloudprovider.kubernetes.io/uninitialized', effect: 'NoSchedule' }];
  store.create(nodes, '', { metadata: { name: 'node-9' }, spec: { taints } } as Node);
  await t.resolves(eventually('the event exists', () => reasons().includes('InstanceNotFound')));
});

void t.test('the routes of former nodes are deleted even if the cluster has no node', async (t) => {
  let left: Route[] = [{ node: 'gone', cidr: '10.244.9.0/24' }];
  const routes = { list: async () => left, create: async () => {}, delete: async () => void (left = []) };
  await startCluster(t, () => ({ name: 'test', routes }));
  await t.resolves(eventually('the route is deleted', () => left.length === 0));
});

void t.test('a load balancer gets new nodes while the provider refuses its new settings', async (t) => {
  const updates: string[] = [];
  const loadBalancers = {
    get: async () => undefined,
    ensure: async ({ spec }: Service) =>
      spec?.ports?.[0]?.port === 80 ? { ingress: [{ ip: '192.0.2.1' }] } : Promise.reject(new Error('a bad port')),
    update: async ({ spec }: Service, given: readonly Node[]) =>
      void updates.push(`${spec?.ports?.[0]?.port}: ${given.length}`),
    delete: async () => {},
  };
  const { store, reasons } = await startCluster(t, () => ({ name: 'test', loadBalancers }));
  const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] };
  store.create(services, 'default', { metadata: { name: 'a' }, spec } as Service);
  await eventually('the load balancer exists', () => reasons().includes('EnsuredLoadBalancer'));
  store.patch(services, 'default', 'a', { spec: { ports: [{ port: 81 }] } }, '');
  await eventually('the edit is refused', () => reasons().includes('SyncLoadBalancerFailed'));
  store.create(nodes, '', { ...node1, status: condition('True') } as Node);
  await eventually('an update', () => updates.length > 0);
  t.strictSame(updates, ['80: 1']);
});

void t.test('a node whose status cannot be written does not keep others from their network condition', async (t) => {
  const routes = { list: async () => [], create: async () => {}, delete: async () => {} };
  const { server, store } = await startCluster(t, () => ({ name: 'test', routes }));
  server.intercept = (_, path) => (path.endsWith('/a/status') ? new FakeStatus(403, 'Forbidden', 'no') : undefined);
  for (const [i, name] of ['a', 'b'].entries())
    store.create(nodes, '', { metadata: { name }, spec: { podCIDRs: [`10.244.${i}.0/24`] } } as Node);
  const isReported = () => conditionOf(store.get(nodes, '', 'b') as Node, 'NetworkUnavailable')?.status === 'False';
  await t.resolves(eventually('b has its condition', isReported));
});
