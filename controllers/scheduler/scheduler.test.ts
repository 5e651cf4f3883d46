import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { bindCompleted, selectedNode } from '../../api/volumes/binding.ts';
import { sleep, systemClock, type Clock } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import * as refs from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { node, scheduledCluster as cluster } from './testing/scheduled-cluster.ts';

const { events, leases, namespaces, nodes, pods } = refs;

void t.test('a pod is bound to a node that has room, and gets a Scheduled event', async (t) => {
  const { create, get, isBound, server } = await cluster(t, ['n1']);
  create('a', '1');
  await eventually('the pod is bound', () => isBound('a'));
  t.equal(get('a').spec?.nodeName, 'n1');
  await eventually('an event', () => server.store.list(events, 'default').length > 0);
  t.hasStrict(server.store.list(events, 'default'), [
    {
      reason: 'Scheduled',
      message: 'Successfully assigned default/a to n1',
      source: { component: 'default-scheduler' },
    },
  ]);
});

void t.test('an invalid pod does not delay others', async (t) => {
  const { create, isBound, server } = await cluster(t, ['n1']);
  const labelSelector = { matchExpressions: [{ key: 'a', operator: 'NoOperator' }] };
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector };
  server.store.create(pods, 'default', {
    metadata: { name: 'strange' },
    spec: {
      containers: [{ name: 'c', image: 'i' }],
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
    },
  } as Pod);
  create('a', '1');
  await eventually('the other pod is bound', () => isBound('a'));
  t.notOk(isBound('strange'));
});

void t.test('a pod that fits on no node reports why, and is bound when there is room', async (t) => {
  const { create, get, isBound, server } = await cluster(t, ['n1']);
  create('big', '5');
  await eventually('the condition', () => get('big').status?.conditions !== undefined);
  t.hasStrict(get('big').status?.conditions, [
    {
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      message:
        '0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.',
    },
  ]);
  await eventually('an event', () =>
    server.store.list(events, 'default').some((event) => (event as { reason?: string }).reason === 'FailedScheduling'),
  );
  const large = node('n2');
  large.status = { allocatable: { cpu: '8', memory: '8Gi', pods: '110' } };
  server.store.create(nodes, '', large);
  await eventually('the pod is bound', () => isBound('big'));
  t.equal(get('big').spec?.nodeName, 'n2');
});

void t.test('a failed binding is retried', async (t) => {
  const { create, isBound, server } = await cluster(t, ['n1']);
  let refusals = 1;
  server.intercept = (_, path) =>
    path.endsWith('/binding') && refusals-- > 0 ? new FakeStatus(500, 'InternalError', 'try again') : undefined;
  create('a', '3');
  await eventually('the pod is bound', () => isBound('a'));
  t.ok(refusals < 0);
});

void t.test('a failed binding sets PodScheduled to False and clears the nominated node', async (t) => {
  const { get, server } = await cluster(t, ['n1']);
  server.intercept = (_, path) => (path.endsWith('/binding') ? new FakeStatus(403, 'Forbidden', 'denied') : undefined);
  const pod = { metadata: { name: 'a' }, spec: { containers: [] }, status: { nominatedNodeName: 'n1' } };
  server.store.create(pods, 'default', pod);
  await eventually('the failure is reported', () => get('a').status?.conditions !== undefined);
  t.hasStrict(get('a').status?.conditions, [
    { type: 'PodScheduled', status: 'False', reason: 'SchedulerError', message: 'binding rejected: denied' },
  ]);
  t.equal(get('a').status?.nominatedNodeName, undefined);
});

void t.test('a binding that keeps failing is logged less and less often', async (t) => {
  let warnings = 0;
  const log: Log = { ...silentLog, warn: () => void warnings++, child: () => log };
  // the scheduler's time passes a hundred times faster
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => 100 * systemClock.monotonicMs(),
    after: (delayMs, action) => systemClock.after(delayMs / 100, action),
  };
  const { create, isBound, server } = await cluster(t, ['n1'], { log, clock });
  let refusals = 7;
  server.intercept = (_, path) =>
    path.endsWith('/binding') && refusals-- > 0 ? new FakeStatus(403, 'Forbidden', 'denied') : undefined;
  create('a', '1');
  await eventually('the pod is bound', () => isBound('a'));
  t.equal(warnings, 3);
});

void t.test('when a binding fails permanently, pods that need the freed resources are tried again', async (t) => {
  const { create, get, isBound, server } = await cluster(t, ['n1']);
  server.intercept = (_, path) =>
    path.endsWith('/pods/gone/binding') ? new FakeStatus(404, 'NotFound', 'pods "gone" not found') : undefined;
  create('gone', '3');
  create('next', '3');
  await eventually('the next pod is bound', () => isBound('next'));
  t.equal(get('next').spec?.nodeName, 'n1');
});

void t.test('400 pods fill 20 nodes exactly, without overloading one', async (t) => {
  const names = Array.from({ length: 20 }, (_, i) => `n${i}`);
  const { create, isBound, server } = await cluster(t, names);
  const startedMs = systemClock.monotonicMs();
  for (let i = 0; i < 400; i++) create(`p${i}`, '200m');
  await eventually('all are bound', () => Array.from({ length: 400 }, (_, i) => isBound(`p${i}`)).every(Boolean));
  const tookMs = systemClock.monotonicMs() - startedMs;
  t.comment(`400 pods on 20 nodes in ${Math.round(tookMs)} ms`);
  const perNode = new Map<string, number>();
  for (const pod of server.store.list(pods, 'default') as Pod[]) {
    const name = pod.spec?.nodeName ?? '';
    perNode.set(name, (perNode.get(name) ?? 0) + 1);
  }
  t.strictSame(new Set(perNode.values()), new Set([20]), 'each node is full');
});

void t.test('with leader election, the scheduler takes the Lease kube-scheduler and binds pods', async (t) => {
  const { scheduler, server, create, isBound } = await cluster(t, ['n1'], { leaderElect: true });
  await eventually('it leads', () => scheduler.isLeader());
  create('a', '1');
  await eventually('the pod is bound', () => isBound('a'));
  t.hasStrict(server.store.get(leases, 'kube-system', 'kube-scheduler'), { spec: { holderIdentity: 'test' } });
});

void t.test('a pod of higher priority preempts others, and the freed resources are reserved for it', async (t) => {
  const { create, get, isBound, server } = await cluster(t, ['n1']);
  create('low', '3');
  await eventually('the pod is bound', () => isBound('low'));
  const setFinalizers = (finalizers: string[]): void =>
    void server.store.patch(pods, 'default', 'low', { metadata: { finalizers } }, '');
  // the victim is slow to terminate
  setFinalizers(['test/slow']);
  server.store.create(pods, 'default', {
    metadata: { name: 'high' },
    spec: { priority: 10, containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '3' } } }] },
  } as Pod);
  await eventually('the victim is terminating', () => get('low').metadata?.deletionTimestamp !== undefined);
  t.hasStrict(get('low').status?.conditions, [
    {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'PreemptionByScheduler',
      message: 'default-scheduler: preempting to accommodate a higher priority pod',
    },
  ]);
  t.equal(get('high').status?.nominatedNodeName, 'n1');
  const placement = 'preemption: found a potential placement for pod on node n1, preempting 1 victims';
  await eventually('an event names the node', () =>
    (server.store.list(events, 'default') as { message?: string }[]).some(({ message }) =>
      message?.endsWith(placement),
    ),
  );
  create('next', '3');
  await eventually('the next pod is refused', () => get('next').status?.conditions !== undefined);
  setFinalizers([]);
  await eventually('the high-priority pod is bound', () => isBound('high'));
  t.notOk(isBound('next'));
  await eventually('an event', () =>
    (server.store.list(events, 'default') as { reason?: string }[]).some(({ reason }) => reason === 'Preempted'),
  );
});

void t.test('an unschedulable pod is tried again after each change that may help it', async (t) => {
  const { server, get, isBound } = await cluster(t, ['n1', 'n2']);
  const { store } = server;
  const zone = (name: string, value: string, spec = {}): void =>
    void store.patch(nodes, '', name, { metadata: { labels: { zone: value } }, spec }, '');
  zone('n1', 'a');
  zone('n2', 'b', { unschedulable: true });
  for (const name of ['default', 'other']) store.create(namespaces, '', { metadata: { name } });
  const put = (name: string, labels: object, spec: object, namespace = 'default'): KubeObject =>
    store.create(pods, namespace, { metadata: { name, labels }, spec: { containers: [], ...spec } } as Pod);
  const isRefused = (name: string): boolean =>
    get(name).status?.conditions?.some(({ reason }) => reason === 'Unschedulable') ?? false;
  /**
   * Creates a pod that the scheduler refuses, and returns its name. Pods and nodes arrive on separate watches, so the
   * scheduler may bind the pod before it sees the test's last change. Then this function retries with a new pod.
   */
  const refused = async (why: string, labels: object, spec: object): Promise<string> => {
    for (let i = 0; ; i++) {
      const name = `${why.replaceAll(' ', '-')}-${i}`;
      put(name, labels, spec);
      await eventually(why, () => isBound(name) || isRefused(name));
      if (isRefused(name)) return name;
      store.delete(pods, 'default', name, undefined);
    }
  };
  const asking = (cpu: string): object => ({
    containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }],
  });

  await t.test('deleting a node wakes a pod that must spread over zones', async () => {
    const labelSelector = { matchLabels: { app: 'web' } };
    const constraint = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector };
    put('first', { app: 'web' }, { nodeName: 'n1' });
    const second = await refused('zone a is full', { app: 'web' }, { topologySpreadConstraints: [constraint] });
    store.delete(nodes, '', 'n2', undefined);
    await eventually('the pod is bound once only zone a is left', () => isBound(second));
  });
  await t.test('reducing the requests of a pod wakes a pod that needs the room', async () => {
    put('large', {}, { nodeName: 'n1', ...asking('3') });
    put('waiting', {}, asking('2'));
    await eventually('the node is full', () => isRefused('waiting'));
    store.patch(pods, 'default', 'large', { spec: asking('1') }, '');
    await eventually('there is room', () => isBound('waiting'));
  });
  await t.test('relabeling a namespace wakes a pod whose anti-affinity selects namespaces', async () => {
    store.patch(namespaces, '', 'other', { metadata: { labels: { team: 'x' } } }, '');
    put('theirs', { app: 'noisy' }, { nodeName: 'n1' }, 'other');
    const selectors = {
      labelSelector: { matchLabels: { app: 'noisy' } },
      namespaceSelector: { matchLabels: { team: 'x' } },
    };
    const term = { topologyKey: 'zone', ...selectors };
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    const shy = await refused('anti-affinity blocks it', {}, { affinity: { podAntiAffinity } });
    store.patch(namespaces, '', 'other', { metadata: { labels: { team: 'y' } } }, '');
    await eventually('anti-affinity ignores the other team', () => isBound(shy));
  });
  await t.test('labeling a pod wakes a pod with affinity to that label', async () => {
    const term = { topologyKey: 'zone', labelSelector: { matchLabels: { role: 'cache' } } };
    put('friendly', {}, { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } });
    await eventually('no pod matches its affinity', () => isRefused('friendly'));
    store.patch(pods, 'default', 'first', { metadata: { labels: { role: 'cache' } } }, '');
    await eventually('a pod now matches its affinity', () => isBound('friendly'));
  });
  await t.test('uncordoning a node or removing its taint wakes a pod', async () => {
    const taints = [{ key: 'x', effect: 'NoSchedule' }];
    for (const [name, spec] of Object.entries({ cordoned: { unschedulable: true }, tainted: { taints } })) {
      store.patch(nodes, '', 'n1', { spec }, '');
      const pod = await refused(`${name} keeps it out`, {}, {});
      store.patch(nodes, '', 'n1', { spec: { unschedulable: null, taints: null } }, '');
      await eventually('the node accepts the pod', () => isBound(pod));
    }
  });
});

void t.test('a pod refused for a missing node feature does not block similar pods that do not need it', async (t) => {
  const { create, get, isBound, server } = await cluster(t, ['n1']);
  const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '1' } } }];
  const spec = { hostNetwork: true, hostUsers: false, containers };
  server.store.create(pods, 'default', { metadata: { name: 'special' }, spec } as Pod);
  await eventually('the refusal', () => get('special').status?.conditions !== undefined);
  create('plain', '1');
  await eventually('a decision', () => isBound('plain') || get('plain').status?.conditions !== undefined);
  t.strictSame([isBound('special'), isBound('plain')], [false, true]);
});

/** Starts a cluster where the pod `db`, which requests 2 CPUs, waits for its volume to be provisioned on n1. */
async function provisioningCluster(test: Parameters<typeof cluster>[0], status: Pod['status'] = {}) {
  const started = await cluster(test, ['n1']);
  const { store } = started.server;
  const late = { metadata: { name: 'late' }, provisioner: 'test', volumeBindingMode: 'WaitForFirstConsumer' };
  store.create(refs.storageClasses, '', late);
  const claim = { metadata: { name: 'data' }, spec: { storageClassName: 'late' } };
  store.create(refs.persistentVolumeClaims, 'default', claim);
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
  const containers = [{ name: 'c', resources: { requests: { cpu: '2' } } }];
  store.create(pods, 'default', { metadata: { name: 'db' }, spec: { containers, volumes }, status } as Pod);
  await eventually(
    'the claim names the node',
    () => store.get(refs.persistentVolumeClaims, 'default', 'data').metadata?.annotations?.[selectedNode] === 'n1',
  );
  return started;
}

void t.test('a pod is rescheduled if its volume is provisioned on a different node', async (t) => {
  const { server, get, isBound } = await provisioningCluster(t);
  server.store.create(nodes, '', node('n2'));
  const bound = { metadata: { annotations: { [bindCompleted]: 'yes' } }, spec: { volumeName: 'pv' } };
  server.store.patch(refs.persistentVolumeClaims, 'default', 'data', bound, '');
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['n2'] }] }];
  const volume = { metadata: { name: 'pv' }, spec: { nodeAffinity: { required: { nodeSelectorTerms } } } };
  server.store.create(refs.persistentVolumes, '', volume);
  await eventually('the pod is bound', () => isBound('db'));
  t.equal(get('db').spec?.nodeName, 'n2');
});

void t.test('a pod stops waiting for its volume when its node is deleted', async (t) => {
  const { server, get } = await provisioningCluster(t);
  server.store.delete(nodes, '', 'n1', undefined);
  await t.resolves(eventually('a new attempt', () => get('db').status?.conditions?.[0]?.reason === 'Unschedulable'));
});

void t.test('the requests of a nominated pod are counted only once while it is being bound', async (t) => {
  const { create, get, isBound } = await provisioningCluster(t, { nominatedNodeName: 'n1' });
  create('next', '2');
  await eventually('a decision', () => isBound('next') || get('next').status?.conditions !== undefined);
  t.ok(isBound('next'));
});

void t.test('the scheduler frees what it has held for a pod', async (t) => {
  const { server, get, isBound } = await cluster(t, ['n1'], { backoff: { backoffMsFirst: 10 } });
  const { store } = server;
  const put = (ref: ResourceRef, name: string, spec: object, status = {}): KubeObject =>
    store.create(ref, ref.namespaced ? 'default' : '', { metadata: { name }, spec, status } as KubeObject);
  const remove = (name: string): unknown => store.delete(pods, 'default', name, undefined);

  await t.test('a device, when its claim is deallocated or deleted', async () => {
    const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
    put(refs.resourceSlices, 's', { driver: 'd', nodeName: 'n1', pool, devices: [{ name: 'only' }] });
    put(refs.deviceClasses, 'gpu', {});
    for (const name of ['a', 'b', 'c']) {
      put(refs.resourceClaims, name, { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] } });
      put(pods, name, { containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: name }] });
      await eventually(`${name} gets the device`, () => isBound(name));
      remove(name);
      store.patch(refs.resourceClaims, 'default', name, { metadata: { finalizers: [] }, status: null }, '');
      if (name === 'b') store.delete(refs.resourceClaims, 'default', name, undefined);
      // the next pod must not arrive while the scheduler's cache still shows the allocation
      await sleep(50);
    }
  });

  const ends: Record<string, (name: string) => unknown> = {
    deleted: remove,
    'bound-elsewhere': (name) => store.patch(pods, 'default', name, { spec: { nodeName: 'other' } }, ''),
    'scheduled-elsewhere': (name) =>
      store.patch(pods, 'default', name, { spec: { nodeSelector: node('n1').metadata?.labels } }, ''),
  };
  for (const [name, end] of Object.entries(ends)) {
    await t.test(`the room on its nominated node, when the pod is ${name}`, async () => {
      const host = `for-${name}`;
      store.create(nodes, '', node(host));
      const on = (hostname: string) => ({
        containers: [{ name: 'c', resources: { requests: { cpu: '3' } } }],
        nodeSelector: { 'kubernetes.io/hostname': hostname },
      });
      put(pods, name, { ...on(name), preemptionPolicy: 'Never' }, { nominatedNodeName: host });
      store.patch(pods, 'default', name, { metadata: { finalizers: ['test/slow'] } }, '');
      const next = `after-${name}`;
      put(pods, next, on(host));
      await eventually('the next pod is refused', () =>
        /Insufficient cpu/.test(get(next).status?.conditions?.[0]?.message ?? ''),
      );
      end(name);
      await eventually('the next pod is bound', () => isBound(next));
    });
  }
});

void t.test('a pod that still exists is scheduled again after its binding gets a 404', async (t) => {
  const { create, isBound, server } = await cluster(t, ['n1'], { backoff: { backoffMsFirst: 10 } });
  let bindings = 0;
  const refusals = [
    new FakeStatus(404, 'NotFound', 'namespaces "default" not found', { kind: 'namespaces', name: 'default' }),
    new FakeStatus(404, 'NotFound', 'admission webhook "mirror" denied the request: pods "a" not found'),
  ];
  server.intercept = (_, path) => (path.endsWith('/binding') ? refusals[bindings++] : undefined);
  create('a', '1');
  await eventually('the pod is bound', () => isBound('a'));
  t.equal(bindings, 3);
});
