import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { silentLog } from '../../../base/log.ts';
import * as refs from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { startScheduler } from '../scheduler.ts';
import { node, scheduledCluster } from '../testing/scheduled-cluster.ts';

const { nodes, podGroups, pods } = refs;
const type = 'PodGroupInitiallyScheduled';

/** Each node has room for 4 CPUs. */
async function start(test: Test, ...nodeNames: string[]) {
  const errors: unknown[] = [];
  const log = { ...silentLog, child: () => log, error: (fields: unknown) => void errors.push(fields) };
  const cluster = await scheduledCluster(test, nodeNames, { log, backoff: { backoffMsFirst: 50, backoffMsMax: 100 } });
  const { store } = cluster.server;
  const group = (name: string, minCount: number, spec: Partial<PodGroup['spec']> = {}): void =>
    void store.create(podGroups, 'default', {
      metadata: { name },
      spec: { schedulingPolicy: { gang: { minCount } }, ...spec },
    } as PodGroup);
  const member = (name: string, podGroupName: string, cpu = '2', spec: object = {}): void =>
    void store.create(pods, 'default', {
      metadata: { name },
      spec: {
        containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }],
        schedulingGroup: { podGroupName },
        ...spec,
      },
    } as Pod);
  const bound = (): string[] =>
    (store.list(pods, 'default') as Pod[]).filter(({ spec }) => spec?.nodeName).map(({ metadata }) => metadata!.name!);
  const why = (name: string): string | undefined => cluster.get(name).status?.conditions?.[0]?.message;
  const state = (name: string) => (store.get(podGroups, 'default', name) as PodGroup).status?.conditions?.[0];
  return { ...cluster, store, group, member, bound, why, state, errors };
}

void t.test('a gang is bound when minCount of its pods fit together', async (t) => {
  const { group, member, bound, why, state, store } = await start(t, 'n1');
  group('gang', 3);
  for (const name of ['a', 'b', 'c']) member(name, 'gang');
  await eventually('the group has its scheduling condition', () => state('gang')?.status === 'False');
  t.hasStrict(state('gang'), {
    type,
    reason: 'Unschedulable',
    message:
      'minCount (3) cannot be satisfied: 2 scheduled, 0 remaining, pod group preemption: No preemption victims found for incoming preemptor',
  });
  await eventually('all pods report a reason', () => ['a', 'b', 'c'].every(why));
  t.equal(why('a'), `pod group is unschedulable, ${state('gang')?.message}`);
  t.equal(why('c'), '0/1 nodes are available: 1 Insufficient cpu.');
  t.strictSame(bound(), [], 'no pod is bound, although two would fit');
  store.create(nodes, '', node('n2'));
  await eventually('all are bound', () => bound().length === 3);
  await eventually('the group is scheduled', () => state('gang')?.status === 'True');
});

void t.test('a gang waits for its PodGroup and minCount pods, and stays bound if a later pod cannot fit', async (t) => {
  const { group, member, bound, create, isBound } = await start(t, 'n1');
  member('a', 'gang', '1');
  create('alone', '100m');
  await eventually('a pod outside the gang is bound', () => isBound('alone'));
  group('gang', 2);
  create('alone too', '100m');
  await eventually('a pod outside the gang is bound', () => isBound('alone too'));
  t.notOk(isBound('a'), 'the gang has only one of its two pods');
  member('b', 'gang', '1');
  await eventually('both are bound', () => isBound('a') && isBound('b'));
  member('c', 'gang', '4');
  create('last', '100m');
  await eventually('a pod outside the gang is bound', () => isBound('last'));
  t.strictSame(bound().length, 5, 'there is no room for a later pod');
});

void t.test('if two gangs compete for capacity, one is bound completely and the other follows later', async (t) => {
  const { group, member, bound, store } = await start(t, 'n1');
  for (const gang of ['x', 'y']) group(gang, 2);
  for (const name of ['x1', 'y1', 'x2', 'y2']) member(name, name[0]!);
  await eventually('one gang is bound', () => bound().length === 2);
  const [first, second] = bound();
  t.equal(first?.[0], second?.[0], 'both pods are of one gang');
  for (const name of bound()) store.delete(pods, 'default', name, undefined);
  await eventually('the other gang is bound', () => bound().length === 2 && bound()[0]?.[0] !== first?.[0]);
});

void t.test('a new scheduler binds the remaining pods of a partly bound gang', async (t) => {
  const { server, scheduler, client, group, member, bound } = await start(t, 'n1');
  server.intercept = (_, path) =>
    path.endsWith('/pods/b/binding') ? new FakeStatus(500, 'InternalError', 'not now') : undefined;
  group('gang', 2);
  for (const name of ['a', 'b']) member(name, 'gang');
  await eventually('one pod is bound', () => bound().length === 1);
  await scheduler.stop();
  server.intercept = () => undefined;
  const next = startScheduler({ client, identity: 'next', leaderElect: false });
  t.teardown(() => next.stop());
  await eventually('both are bound', () => bound().length === 2);
});

void t.test('a gang preempts less important pods only if that makes room for the whole gang', async (t) => {
  const { group, member, bound, create, state, isBound } = await start(t, 'n1');
  create('low', '3');
  await eventually('the pod is bound', () => isBound('low'));
  group('large', 3, { priority: 10 });
  for (const name of ['l1', 'l2', 'l3']) member(name, 'large', '2', { priority: 10 });
  await eventually('the group has its scheduling condition', () => state('large') !== undefined);
  t.match(
    state('large')?.message,
    /pod group preemption: minCount \(3\) cannot be satisfied: 2 scheduled, 0 remaining$/,
  );
  t.strictSame(bound(), ['low']);
  group('small', 2, { priority: 10 });
  for (const name of ['s1', 's2']) member(name, 'small', '2', { priority: 10 });
  await eventually('the small gang is bound', () => isBound('s1') && isBound('s2'));
  t.strictSame(bound(), ['s1', 's2'], 'the low-priority pod was preempted');
});

void t.test(
  'a pod whose priority differs from its group’s is not scheduled, and the error is not logged again',
  async (t) => {
    const { group, member, why, state, errors, server } = await start(t, 'n1');
    group('gang', 1, { priority: 10 });
    member('a', 'gang');
    await eventually('the pod reports a reason', () => why('a') !== undefined);
    const message =
      "all pods in a single pod group should have the same priority as the pod group's priority, got 0 and 10";
    t.equal(why('a'), message);
    await eventually('the group has its scheduling condition', () => state('gang') !== undefined);
    t.hasStrict(state('gang'), { status: 'False', reason: 'SchedulerError', message });
    // each attempt writes an event
    let attempts = 0;
    server.intercept = (_, path) => void (attempts += Number(path.includes('/events')));
    await eventually('the scheduler has seen the condition of the pod', () => attempts >= 3);
    const logged = errors.length;
    await eventually('it tries again', () => attempts >= 6);
    t.ok(logged > 0);
    t.equal(errors.length, logged);
  },
);

void t.test('the pods of a gang get their nominated nodes', async (t) => {
  const { group, bound, get, store } = await start(t, 'n1', 'n2');
  const containers = [{ name: 'c', resources: { requests: { cpu: '2' } } }];
  const pod = { spec: { containers, schedulingGroup: { podGroupName: 'gang' } }, status: { nominatedNodeName: 'n2' } };
  group('gang', 2);
  for (const name of ['a', 'b']) store.create(pods, 'default', { metadata: { name }, ...pod });
  await eventually('both are bound', () => bound().length === 2);
  t.strictSame([get('a').spec?.nodeName, get('b').spec?.nodeName], ['n2', 'n2']);
});

void t.test('the nominations of a gang do not break its own spread constraint', async (t) => {
  const { group, bound, store } = await start(t, 'n1', 'n2');
  const labels = { app: 'gang' };
  const topologySpreadConstraints = [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: labels },
    },
  ];
  const spec = { containers: [{ name: 'c' }], schedulingGroup: { podGroupName: 'gang' }, topologySpreadConstraints };
  for (const [i, nominatedNodeName] of ['n1', 'n1', 'n2', 'n2'].entries())
    store.create(pods, 'default', { metadata: { name: `p${i}`, labels }, spec, status: { nominatedNodeName } } as Pod);
  store.create(pods, 'default', {
    metadata: { name: 'low' },
    spec: { containers: [], nodeName: 'n1', priority: -1 },
  } as Pod);
  group('gang', 4);
  await t.resolves(eventually('the gang is bound', () => bound().length === 5));
});
