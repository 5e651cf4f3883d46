import t from 'tap';
import type { Deployment, ReplicaSet } from '../../api/types/apps-v1.ts';
import type { ConfigMap, Endpoints, Namespace, Node, Pod } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import * as refs from '../../client/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import type { KubeObject } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from './controller-manager.ts';
import { log, startCluster, template, timing, web } from './testing/cluster.ts';

const {
  configMaps,
  deployments,
  endpoints,
  endpointSlices,
  namespaces,
  nodes,
  pods,
  replicaSets,
  serviceAccounts,
  services,
} = refs;
void t.test('a Deployment starts, scales, rolls out, rolls back and is deleted with its dependents', async (test) => {
  const { store, list, create, patch, runPods } = await startCluster(test);
  create(nodes, { metadata: { name: 'n1' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  create(deployments, web(3));
  const deployment = (): Deployment => store.get(deployments, 'default', 'web');
  const settled = (replicas: number) => () => {
    runPods();
    const { status, metadata } = deployment();
    return (
      status?.availableReplicas === replicas &&
      status.updatedReplicas === replicas &&
      status.replicas === replicas &&
      status.observedGeneration === metadata?.generation &&
      list(pods).length === replicas
    );
  };
  await eventually('3 available', settled(3));
  const first = list(replicaSets)[0];
  test.match(first?.metadata?.name, /^web-[b-z2-9]{8,10}$/);
  test.hasStrict(deployment(), {
    metadata: { annotations: { 'deployment.kubernetes.io/revision': '1' } },
    status: {
      conditions: [
        { type: 'Available', status: 'True', reason: 'MinimumReplicasAvailable' },
        { type: 'Progressing', status: 'True', reason: 'NewReplicaSetAvailable' },
      ],
    },
  });
  patch(deployments, 'web', { spec: { replicas: 5 } });
  await eventually('5 available', settled(5));
  test.equal(list(replicaSets).length, 1);

  patch(deployments, 'web', { spec: { template: template('web:2') } });
  await eventually('rolled', settled(5));
  test.ok(list(pods).every((pod) => pod.spec?.containers[0]?.image === 'web:2'));
  test.strictSame(
    list(replicaSets)
      .map((set: ReplicaSet) => set.spec?.replicas ?? 1)
      .sort((a, b) => a - b),
    [0, 5],
  );
  test.equal(deployment().metadata?.annotations?.['deployment.kubernetes.io/revision'], '2');

  patch(deployments, 'web', { spec: { template: template('web:1') } });
  await eventually('rolled back', settled(5));
  test.equal(list(replicaSets).length, 2);
  test.hasStrict(store.get(replicaSets, 'default', first?.metadata?.name ?? ''), {
    metadata: {
      annotations: { 'deployment.kubernetes.io/revision': '3', 'deployment.kubernetes.io/revision-history': '1' },
    },
    spec: { replicas: 5 },
  });

  const victim = list(pods)[0]?.metadata?.name ?? '';
  store.delete(pods, 'default', victim, undefined);
  await eventually('replaced', settled(5));

  store.delete(deployments, 'default', 'web', undefined);
  await eventually('all gone', () => list(replicaSets).length + list(pods).length === 0);
});

void t.test('foreground deletion removes dependents first, orphaning keeps them', async (test) => {
  const { store, list, create, runPods } = await startCluster(test);
  create(nodes, { metadata: { name: 'n1' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  create(deployments, web(2));
  await eventually('2 pods', () => list(pods).length === 2);
  runPods();
  store.delete(deployments, 'default', 'web', { propagationPolicy: 'Orphan' });
  await eventually('deployment gone', () => list(deployments).length === 0);
  test.strictSame(list(replicaSets)[0]?.metadata?.ownerReferences ?? [], []);
  test.equal(list(pods).length, 2);
  const set = list(replicaSets)[0]?.metadata?.name ?? '';
  store.delete(replicaSets, 'default', set, { propagationPolicy: 'Foreground' });
  test.ok(store.find(replicaSets, 'default', set), 'the owner stays until its dependents are gone');
  await eventually('all gone', () => list(replicaSets).length + list(pods).length === 0);
});

void t.test('an object is deleted if its owner never existed, and kept while any owner exists', async (test) => {
  const { store, list, create } = await startCluster(test);
  const owner = create(configMaps, { metadata: { name: 'owner' } });
  const ownedBy = (uid: string, name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, uid });
  create(configMaps, { metadata: { name: 'kept', ownerReferences: [ownedBy(owner.metadata?.uid ?? '', 'owner')] } });
  create(configMaps, { metadata: { name: 'lost', ownerReferences: [ownedBy('no-such-uid', 'owner')] } });
  const both = [ownedBy('no-such-uid', 'x'), ownedBy(owner.metadata?.uid ?? '', 'owner')];
  create(configMaps, { metadata: { name: 'half', ownerReferences: both } });
  const names = (): string[] => list(configMaps).map((map: ConfigMap) => map.metadata?.name ?? '');
  await eventually('the object "lost" is gone', () => !names().includes('lost'));
  const half = (): KubeObject => store.get(configMaps, 'default', 'half');
  await eventually('the object "half" has one owner', () => half().metadata?.ownerReferences?.length === 1);
  test.ok(names().includes('kept'));
  store.delete(configMaps, 'default', 'owner', undefined);
  await eventually('all gone', () => !names().includes('kept') && !names().includes('half'));
});

void t.test('Endpoints and EndpointSlices follow the pods of a service', async (test) => {
  const { store, list, create, patch, runPods } = await startCluster(test);
  create(nodes, { metadata: { name: 'n1' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  const ports = [{ name: 'web', port: 80, targetPort: 'http', protocol: 'TCP' }];
  create(services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ports, ipFamilies: ['IPv4'] } });
  create(deployments, web(2));
  await eventually('2 pods', () => list(pods).length === 2);
  runPods();
  const ready = (): number =>
    list(endpointSlices)
      .flatMap((s: EndpointSlice) => s.endpoints ?? [])
      .filter((e) => e.conditions?.ready).length;
  await eventually('2 ready', () => ready() === 2);
  const found = (): Endpoints | undefined => store.find(endpoints, 'default', 'web');
  const addresses = (): number => found()?.subsets?.[0]?.addresses?.length ?? 0;
  await eventually('2 addresses', () => addresses() === 2);
  test.hasStrict(list(endpointSlices), [
    {
      metadata: { labels: { 'kubernetes.io/service-name': 'web' } },
      addressType: 'IPv4',
      ports: [{ name: 'web', port: 8080 }],
    },
  ]);
  patch(pods, list(pods)[0]?.metadata?.name ?? '', { status: { conditions: [{ type: 'Ready', status: 'False' }] } });
  await eventually('1 ready', () => ready() === 1 && addresses() === 1);
  store.delete(services, 'default', 'web', undefined);
  await eventually('gone', () => list(endpointSlices).length + list(endpoints).length === 0);
});

void t.test('a namespace gets its service account and CA, and is emptied before it is removed', async (test) => {
  const { store, create, server } = await startCluster(test);
  create(namespaces, { metadata: { name: 'team' } });
  const map = (): ConfigMap | undefined => store.find(configMaps, 'team', 'kube-root-ca.crt');
  await eventually('account', () => store.find(serviceAccounts, 'team', 'default') !== undefined);
  await eventually('CA', () => map()?.data?.['ca.crt'] === 'CA');
  store.create(pods, 'team', { metadata: { name: 'runs', finalizers: ['example.com/run'] } });
  store.create(configMaps, 'team', { metadata: { name: 'held', finalizers: ['example.com/hold'] } });
  store.delete(namespaces, '', 'team', undefined);
  const space = (): Namespace | undefined => store.find(namespaces, '', 'team');
  const remaining = () => space()?.status?.conditions?.find((c) => c.type === 'NamespaceFinalizersRemaining')?.message;
  await eventually('it waits for the pod', () => /example.com\/run in 1 resource instances/.test(remaining() ?? ''));
  test.notOk(store.find(configMaps, 'team', 'held')?.metadata?.deletionTimestamp, 'pods are deleted first');
  store.patch(pods, 'team', 'runs', { metadata: { finalizers: null } }, '');
  await eventually('it waits for the other finalizer', () =>
    /example.com\/hold in 1 resource instances/.test(remaining() ?? ''),
  );
  store.patch(configMaps, 'team', 'held', { metadata: { finalizers: null } }, '');
  await eventually('gone', () => space() === undefined);
  test.notOk(server.requests.some((r) => r.includes('/namespaces/default/configmaps/') && r.startsWith('DELETE')));
});

void t.test(
  'a silent node becomes Unknown and tainted, and its pods are marked unready, evicted and collected',
  async (test) => {
    const { store, create, list, patch } = await startCluster(test, { nodeMonitorGraceMs: 600 });
    for (const name of ['n1', 'n2']) {
      const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: 'a' }];
      create(nodes, { metadata: { name }, status: { conditions } });
      store.create(refs.leases, 'kube-node-lease', { metadata: { name }, spec: { renewTime: '0' } } as KubeObject);
    }
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    create(pods, { metadata: { name: 'p' }, spec: { nodeName: 'n1' }, status });
    const tolerations = [{ operator: 'Exists' }];
    create(pods, { metadata: { name: 'daemon' }, spec: { nodeName: 'n1', tolerations }, status });
    // fake kubelets. They also set their nodes back to Ready, because heartbeats can be late on a slow machine
    const living = new Set(['n2']);
    let beats = 0;
    const beat = (name: string): void => {
      store.patch(refs.leases, 'kube-node-lease', name, { spec: { renewTime: String(++beats) } }, '');
      if (node(name).status?.conditions?.[0]?.status === 'True') return;
      patch(nodes, name, {
        status: { conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: String(beats) }] },
      });
    };
    const stopHeart = systemClock.every(20, () => living.forEach(beat));
    test.teardown(stopHeart);
    const node = (name: string): Node => store.get(nodes, '', name);
    await eventually('unknown', () => node('n1').status?.conditions?.[0]?.status === 'Unknown');
    test.match(node('n1').status?.conditions?.[0], {
      reason: /^NodeStatusUnknown$/,
      message: 'Kubelet stopped posting node status.',
    });
    const taints = (): string[] => (node('n1').spec?.taints ?? []).map(({ key, effect }) => `${key}:${effect}`);
    await eventually('tainted', () => taints().length === 2);
    test.strictSame(taints().sort(), [
      'node.kubernetes.io/unreachable:NoExecute',
      'node.kubernetes.io/unreachable:NoSchedule',
    ]);
    await eventually('evicted', () => list(pods).length === 1);
    const daemon = (): Pod => store.get(pods, 'default', 'daemon');
    await eventually('daemon not ready', () => daemon().status?.conditions?.[0]?.status === 'False');
    await eventually('the healthy node has no NoExecute taint', () =>
      (node('n2').spec?.taints ?? []).every((taint) => taint.effect !== 'NoExecute'),
    );
    living.add('n1');
    await eventually('untainted', () => taints().length === 0);
    living.delete('n1');
    store.delete(nodes, '', 'n1', undefined);
    await eventually('pods of a deleted node are collected', () => list(pods).length === 0);
  },
);

void t.test('another manager takes over when the leader stops', async (test) => {
  const { store, list, create, manager, client } = await startCluster(test);
  await eventually('leads', () => manager.isLeader());
  const second = startControllerManager({ client, identity: 'm2', log, ...timing });
  test.teardown(() => second.stop());
  await manager.stop();
  test.notOk(manager.isLeader());
  await eventually('the second leads', () => second.isLeader());
  create(deployments, web(1));
  await eventually('a pod', () => list(pods).length === 1);
  test.ok(store.find(refs.leases, 'kube-system', 'kube-controller-manager'));
});

void t.test('a kind that cannot be listed delays only the controllers that need it', async (test) => {
  const { server, list, create } = await startCluster(test);
  const unreadable = new FakeStatus(500, 'StorageReadError', 'failed to read one or more configmaps');
  server.intercept = (method, path) => (method === 'GET' && path === '/api/v1/configmaps' ? unreadable : undefined);
  create(deployments, web(2));
  await eventually('the pods exist', () => list(pods).length === 2);
  test.strictSame(list(configMaps), [], 'the publisher of the root CA waits');
  server.intercept = () => undefined;
  await eventually('the root CA is published', () => list(configMaps).length === 1);
});
