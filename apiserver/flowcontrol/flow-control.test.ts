import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import type { FlowSchema, PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.ts';
import { bootstrapObjects } from '../authorization/bootstrap-policy.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { fakeContext, FakeStore, requestInfo } from '../testing/fake-context.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { allocateSeats, seatLimits } from './concurrency.ts';
import { FlowController, type LiveObjects } from './flow-controller.ts';
import { sortedByPrecedence, schemaFor } from './flow-schemas.ts';
import { flowStage, inFlightStage } from './flow-stage.ts';
import { maintainFlowConfigurationOnce } from './maintain-configuration.ts';
import { PriorityLevel } from './priority-level.ts';
import { dealHand } from './shuffle-sharding.ts';

const schemas = bootstrapObjects.filter(({ kind }) => kind === 'FlowSchema') as unknown as FlowSchema[];
const levels = bootstrapObjects.filter(
  ({ kind }) => kind === 'PriorityLevelConfiguration',
) as unknown as PriorityLevelConfiguration[];
const authenticated = 'system:authenticated';

void t.test('the first matching schema classifies a request', (t) => {
  const ordered = sortedByPrecedence(schemas);
  const pods = { resource: 'pods', verb: 'list', namespace: 'x' };
  const cases: [string, string, string[], Parameters<typeof requestInfo>[0], string][] = [
    ['an administrator', 'admin', ['system:masters', authenticated], pods, 'exempt'],
    ['a probe', 'system:anonymous', ['system:unauthenticated'], { path: '/readyz', verb: 'get' }, 'probes'],
    ['a probe of one check', 'jane', [authenticated], { path: '/readyz/etcd', verb: 'get' }, 'probes'],
    ['a longer path', 'jane', [authenticated], { path: '/readyzz', verb: 'get' }, 'global-default'],
    [
      'a node that patches its own status',
      'system:node:a',
      ['system:nodes'],
      { resource: 'nodes', subresource: 'status', verb: 'patch', name: 'a' },
      'system-node-high',
    ],
    ['any other request of a node', 'system:node:a', ['system:nodes'], pods, 'system-nodes'],
    ['the scheduler', 'system:kube-scheduler', [authenticated], pods, 'kube-scheduler'],
    [
      'an account of kube-system',
      'system:serviceaccount:kube-system:x',
      ['system:serviceaccounts', authenticated],
      pods,
      'kube-system-service-accounts',
    ],
    [
      'another account',
      'system:serviceaccount:x:y',
      ['system:serviceaccounts', authenticated],
      pods,
      'service-accounts',
    ],
    ['any authenticated user', 'jane', [authenticated], pods, 'global-default'],
    ['a user without groups', 'jane', [], pods, ''],
  ];
  for (const [who, name, groups, info, schema] of cases) {
    t.equal(schemaFor(ordered, { name, groups }, requestInfo(info))?.metadata?.name ?? '', schema, who);
  }
  t.end();
});

void t.test('dealHand chooses distinct queues, and the same flow always gets the same queues', (t) => {
  const seen = new Set<number>();
  for (let flow = 0; flow < 500; flow++) {
    const hand = dealHand(`flow-${flow}`, 16, 6);
    t.equal(new Set(hand).size, 6);
    t.strictSame(dealHand(`flow-${flow}`, 16, 6), hand);
    for (const queue of hand) seen.add(queue);
  }
  t.strictSame(
    [...seen].sort((a, b) => a - b),
    Array.from({ length: 16 }, (_, i) => i),
    'every queue is in the hand of some flow',
  );
  t.strictSame(
    dealHand('x', 2, 8).sort((a, b) => a - b),
    [0, 1],
    'a hand is limited to the number of queues',
  );
  t.end();
});

void t.test('levels get seats in proportion to their shares, and busy levels borrow unused seats', (t) => {
  const limits = Object.fromEntries(
    seatLimits(levels, 600).map((limit, i) => [levels[i]?.metadata?.name ?? '', limit]),
  );
  t.strictSame(limits['workload-low'], { nominal: 245, min: 24, max: 600 });
  t.strictSame(limits['catch-all'], { nominal: 13, min: 13, max: 600 });
  t.strictSame(limits['exempt'], { nominal: 0, min: 0, max: 600 });
  const wide = { min: 5, max: 100 };
  t.strictSame(
    allocateSeats([
      { nominal: 50, ...wide, demand: 0 },
      { nominal: 50, ...wide, demand: 200 },
    ]),
    [5, 95],
  );
  t.strictSame(
    allocateSeats([
      { nominal: 50, ...wide, demand: 80 },
      { nominal: 50, ...wide, demand: 80 },
    ]),
    [50, 50],
  );
  const [first = 0, second = 0] = allocateSeats([
    { nominal: 50, min: 50, max: 50, demand: 1 },
    { nominal: 50, ...wide, demand: 500 },
  ]);
  t.strictSame([first, second], [50, 50], 'seats that are not lendable are not lent');
  t.end();
});

const level = (seats: number, more: object = {}): PriorityLevel => {
  const queuing = { queues: 4, handSize: 2, queueLengthLimit: 2, ...more };
  const limited = { nominalConcurrencyShares: 1, limitResponse: { type: 'Queue', queuing } };
  const made = new PriorityLevel({ metadata: { name: 'l' }, spec: { type: 'Limited', limited } }, systemClock);
  made.reconfigure(
    { metadata: { name: 'l' }, spec: { type: 'Limited', limited } },
    { nominal: seats, min: seats, max: seats },
  );
  return made;
};

const ask = (of: PriorityLevel, flow: string, waitMsMax = 10_000, seats = 1) =>
  of.wait({ flow, schema: 's', seats, waitMsMax, signal: new AbortController().signal });

void t.test('PriorityLevel', async (t) => {
  await t.test('a level queues requests once all its seats are taken', async (t) => {
    const own = level(2);
    const a = own.tryStart(1);
    const b = own.tryStart(1);
    t.ok(a && b);
    t.equal(own.tryStart(1), undefined, 'all seats are taken');
    let started = false;
    const waiting = ask(own, 'x').then((release) => {
      started = true;
      return release;
    });
    t.equal(own.counts.waitingRequests, 1);
    await Promise.resolve();
    t.notOk(started);
    a?.();
    const release = await waiting;
    t.type(release, 'function');
    t.equal(own.counts.executingSeats, 2);
    if (typeof release === 'function') release();
    b?.();
    t.equal(own.counts.executingSeats, 0);
  });

  await t.test('a level refuses requests if its queues are full', async (t) => {
    const own = level(1, { queues: 1, handSize: 1 });
    own.tryStart(1);
    void ask(own, 'x');
    void ask(own, 'x');
    t.equal(await ask(own, 'x'), 'queue-full');
    t.equal(own.counts.rejected, 1);
  });

  await t.test('a queued request times out, and is dropped if its client disconnects', async (t) => {
    const own = level(1);
    own.tryStart(1);
    t.equal(await ask(own, 'x', 10), 'time-out');
    const gone = new AbortController();
    const waiting = own.wait({ flow: 'x', schema: 's', seats: 1, waitMsMax: 10_000, signal: gone.signal });
    gone.abort();
    t.equal(await waiting, 'cancelled');
    t.equal(own.counts.waitingRequests, 0);
  });

  await t.test('a busy flow does not starve a quiet one', async (t) => {
    const own = level(1, { queues: 64, handSize: 4, queueLengthLimit: 50 });
    const first = own.tryStart(1);
    const order: string[] = [];
    const run = async (flow: string): Promise<void> => {
      const release = await ask(own, flow);
      order.push(flow);
      if (typeof release === 'function') systemClock.after(1, release);
    };
    const all = [...Array.from({ length: 20 }, () => run('greedy')), run('modest')];
    first?.();
    await Promise.all(all);
    t.ok(order.indexOf('modest') < 10, `the quiet flow is among the first ten: ${order.indexOf('modest')}`);
  });

  await t.test('a request that needs more seats than the level has is served alone', (t) => {
    const own = level(2);
    const release = own.tryStart(10);
    t.ok(release);
    t.equal(own.tryStart(1), undefined);
    release?.();
    t.ok(own.tryStart(1));
    t.end();
  });
});

const fixed = <T>(objects: readonly T[]): LiveObjects<T> => ({ changes: 1, all: () => objects });

function controllerOf(seats: number, more: Partial<{ levels: PriorityLevelConfiguration[] }> = {}): FlowController {
  return new FlowController({
    schemas: fixed(schemas),
    levels: fixed(more.levels ?? levels),
    seats,
    clock: systemClock,
    objectsOf: () => 1_000,
  });
}

void t.test('the counters of a flow schema end when it is deleted', async (t) => {
  const stored = { changes: 0, all: () => [...schemas, ...added] };
  let added: FlowSchema[] = [];
  const options = { schemas: stored, levels: fixed(levels), seats: 60, clock: systemClock, objectsOf: () => 1 };
  const controller = new FlowController(options);
  const { spec } = schemas.find(({ metadata }) => metadata?.name === 'global-default')!;
  for (const name of ['', 'a', 'b', 'c', '']) {
    added = name === '' ? [] : [{ metadata: { name }, spec: { ...spec!, matchingPrecedence: 2 } }];
    stored.changes++;
    const ctx = fakeContext({ user: { name: 'jane', groups: [authenticated] }, info: { resource: 'pods' } });
    await flowStage(controller)(ctx, async () => {});
  }
  t.strictSame(
    [...controller.counts].map(({ schema, dispatched }) => [schema, dispatched]),
    [['global-default', 2]],
  );
});

void t.test('flowStage holds a seat per request, and responds 429 if none is free', async (t) => {
  const controller = controllerOf(60);
  t.teardown(() => controller.stop());
  const stage = flowStage(controller);
  const ctx = (name: string, verb = 'get') =>
    fakeContext({
      user: { name, groups: [authenticated] },
      info: { resource: 'pods', verb, namespace: 'x', name: verb === 'get' ? 'a' : '' },
    });
  const asked = ctx('jane');
  await stage(asked, async () => {
    t.equal(controller.levels.find(({ name }) => name === 'global-default')?.counts.executingRequests, 1);
  });
  t.equal(controller.levels.find(({ name }) => name === 'global-default')?.counts.executingRequests, 0);
  t.ok('x-kubernetes-pf-flowschema-uid' in asked.reply.headers);
  const found = controller.classify(
    { name: 'jane', groups: [authenticated] },
    requestInfo({ resource: 'pods', verb: 'list' }),
  );
  t.equal(
    found && controller.seatsFor(found, requestInfo({ resource: 'pods', verb: 'list' })),
    1,
    'even a large list takes only a fraction of the level’s seats',
  );

  const full = controllerOf(60, {
    levels: levels.map((each) =>
      each.metadata?.name === 'global-default'
        ? {
            ...each,
            spec: { type: 'Limited', limited: { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } } },
          }
        : each,
    ),
  });
  t.teardown(() => full.stop());
  const refused = ctx('jane');
  await flowStage(full)(refused, () => Promise.reject(new Error('must not be called')));
  t.equal(refused.reply.code, 429);
  t.equal(refused.reply.body, 'Too many requests, please try again later.\n');
  t.equal(refused.reply.headers['retry-after'], '1');
  t.hasStrict([...full.counts], [{ schema: 'global-default', rejected: { 'concurrency-limit': 1 } }]);
  const admin = fakeContext({ user: { name: 'a', groups: ['system:masters'] }, info: { resource: 'pods' } });
  let served = false;
  await flowStage(full)(admin, async () => void (served = true));
  t.ok(served, 'administrators are never rejected');
});

void t.test('inFlightStage counts reads and writes separately', async (t) => {
  const stage = inFlightStage(1, 1);
  const ctx = (verb: string, groups: string[] = []) =>
    fakeContext({ user: { name: 'jane', groups }, info: { resource: 'pods', verb } });
  const second = ctx('get');
  const change = ctx('create');
  const admin = ctx('get', ['system:masters']);
  const watch = ctx('watch');
  await stage(ctx('get'), async () => {
    await stage(second, () => Promise.resolve());
    await stage(change, async () => change.reply.send(201, '', ''));
    await stage(admin, async () => admin.reply.send(200, '', ''));
    await stage(watch, async () => watch.reply.send(200, '', ''));
  });
  t.strictSame(
    [second, change, admin, watch].map(({ reply }) => reply.code),
    [429, 201, 200, 200],
  );
});

void t.test('the default configuration is restored after changes', async (t) => {
  const store = new FakeStore();
  const updated: KubeObject[] = [];
  const writable: ObjectStore = {
    list: (group, resource, namespace) => store.list(group, resource, namespace),
    get: (group, resource, namespace, name) => store.get(group, resource, namespace, name),
    getCached: (...asked) => store.getCached(...asked),
    getNow: (...asked) => store.getNow(...asked),
    ensure: (...asked) => store.ensure(...asked),
    update: async (_group, _resource, object) => {
      updated.push(object);
      return object;
    },
  };
  await maintainFlowConfigurationOnce(writable);
  const all = store.objects.get('flowcontrol.apiserver.k8s.io/flowschemas') ?? [];
  t.equal(all.length, schemas.length, 'missing objects are recreated');
  t.strictSame(updated, []);
  const change = (name: string, annotation: string): void => {
    const object = all.find(({ metadata }) => metadata?.name === name);
    if (object === undefined) return;
    object['spec'] = { ...(object['spec'] as object), matchingPrecedence: 7 };
    if (object.metadata) object.metadata.annotations = { 'apf.kubernetes.io/autoupdate-spec': annotation };
  };
  change('catch-all', 'false');
  change('service-accounts', 'false');
  change('global-default', 'true');
  await maintainFlowConfigurationOnce(writable);
  t.strictSame(
    updated.map(({ metadata }) => metadata?.name ?? '').sort(),
    ['catch-all', 'global-default'],
    'suggested objects with autoupdate-spec=false are not reset',
  );
});

void t.test('flow control in a running API server with few seats', async (t) => {
  const server = await startTestServer({ limits: { readsMax: 8, changesMax: 8, fairness: true } });
  t.teardown(() => server.stop());
  const { admin } = server;
  const jane = await server.clientFor('CN=jane');
  const answer = await jane.request('GET', '/api/v1/namespaces/default/pods');
  t.equal(answer.status, 403);
  t.match(answer.headers.get('x-kubernetes-pf-flowschema-uid'), /^[0-9a-f-]{36}$/);
  t.match(answer.headers.get('x-kubernetes-pf-prioritylevel-uid'), /^[0-9a-f-]{36}$/);
  const dump = await admin.request('GET', '/debug/api_priority_and_fairness/dump_priority_levels');
  t.match(
    dump.text,
    /^PriorityLevelName, ActiveQueues, IsIdle, .*\n(.*\n)*global-default, 0, true, false, 0, 0, \d+, 0, 0, 0\n/,
  );
  const metrics = (await admin.request('GET', '/metrics')).text;
  const gaugesNamedTotal = metrics.split('\n').filter((line) => /^# TYPE apiserver_\S+_total gauge$/.test(line));
  t.strictSame(gaugesNamedTotal, [], 'no gauge ends in _total, the suffix of counters');
  t.match(
    metrics,
    /apiserver_flowcontrol_dispatched_requests_total\{flow_schema="global-default",priority_level="global-default"\} [1-9]/,
  );
  t.match(metrics, /apiserver_flowcontrol_nominal_limit_seats\{priority_level="workload-low"\} 7/);

  await t.test('a FlowSchema’s status reports whether its priority level exists', async () => {
    const path = '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas';
    for (const [level, reason] of [
      ['absent', 'NotFound'],
      ['catch-all', 'Found'],
    ]) {
      const body = { metadata: { name: `to-${level}` }, spec: { priorityLevelConfiguration: { name: level } } };
      await admin.request('POST', path, { body });
      await eventually(`the reason is ${reason}`, async () =>
        (await admin.request('GET', `${path}/to-${level}`)).text.includes(`"reason":"${reason}"`),
      );
    }
  });

  await t.test('a new FlowSchema and priority level take effect without a restart', async (t) => {
    const path = '/apis/flowcontrol.apiserver.k8s.io/v1';
    const reject = { type: 'Limited', limited: { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } } };
    const body = { metadata: { name: 'nobody' }, spec: reject };
    t.equal((await admin.request('POST', `${path}/prioritylevelconfigurations`, { body })).status, 201);
    const rules = [
      {
        subjects: [{ kind: 'User', user: { name: 'jane' } }],
        resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }],
      },
    ];
    const spec = { priorityLevelConfiguration: { name: 'nobody' }, matchingPrecedence: 10, rules };
    t.equal(
      (await admin.request('POST', `${path}/flowschemas`, { body: { metadata: { name: 'jane' }, spec } })).status,
      201,
    );
    await eventually(
      'jane is refused',
      async () => (await jane.request('GET', '/api/v1/namespaces/default/pods')).status === 429,
    );
  });
});
