import t from 'tap';
import type { Node, Pod, PodSpec } from '../../api/types/core-v1.ts';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { podGroups } from '../../client/resources.ts';
import { chooseNode, feasibleNodes } from './choose-node.ts';
import { ClusterCache } from './cache/cluster-cache.ts';
import { Nominations } from './nominations.ts';
import { podInfoOf } from './cache/pod-info.ts';
import { StoredObjects } from './testing/stored-objects.ts';
import { ineligible, leastHarmful, preemptionCandidates } from './preemption.ts';

interface Shape {
  readonly cpu?: string;
  readonly priority?: number;
  readonly app?: string;
  readonly startTime?: string;
  readonly spec?: Partial<PodSpec>;
}
const pod = (name: string, { cpu = '1', priority = 0, app = name, startTime, spec = {} }: Shape = {}): Pod => ({
  metadata: { name, uid: name, namespace: 'default', labels: { app } },
  spec: { priority, containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }], ...spec },
  status: { startTime: startTime ?? '2026-01-01T00:00:00Z' },
});
const node = (name: string, spec = {}): Node => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name } },
  spec,
  status: { allocatable: { cpu: '4', memory: '8Gi', pods: '110' } },
});
const budget = (app: string, disruptionsAllowed: number, status = {}): PodDisruptionBudget => ({
  metadata: { name: app, namespace: 'default' },
  spec: { selector: { matchLabels: { app } } },
  status: { disruptionsAllowed, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1, ...status },
});
type Placed = Readonly<Record<string, readonly Pod[]>>;
function cacheOf(placed: Placed, specs: Readonly<Record<string, object>> = {}): ClusterCache {
  const cache = new ClusterCache(new StoredObjects().listers);
  for (const [name, pods] of Object.entries(placed)) {
    cache.setNode(node(name, specs[name]));
    for (const each of pods) cache.setPod({ ...each, spec: { ...each.spec, nodeName: name } as PodSpec });
  }
  return cache;
}
const away: Partial<PodSpec> = {
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'noisy' } } },
      ],
    },
  },
};
const important = (shape: Shape = {}): Pod => pod('important', { cpu: '2', priority: 100, ...shape });

interface Case {
  readonly placed: Placed;
  readonly wanted?: Pod;
  readonly budgets?: readonly PodDisruptionBudget[];
  readonly specs?: Readonly<Record<string, object>>;
  /** the chosen node and its victims, as in `a: p1 p4`; or the message that says why preemption fails */
  readonly expected: string | RegExp;
}
const notHelpful = '0/1 nodes are available: 1 Preemption is not helpful for scheduling.';
const cases: Readonly<Record<string, Case>> = {
  'evicts as few pods as needed, lowest priority first': {
    placed: { a: [pod('p1', { priority: 1 }), pod('p2', { priority: 2 }), pod('p3', { priority: 3 }), pod('p4')] },
    expected: 'a: p1 p4',
  },
  'at equal priority, evicts the pods that started last': {
    placed: { a: [pod('new', { cpu: '2', startTime: '2026-01-02T00:00:00Z' }), pod('old', { cpu: '2' })] },
    expected: 'a: new',
  },
  'pods with the preemptor’s priority are not evicted': {
    placed: { a: [pod('equal', { cpu: '3', priority: 100 })] },
    expected: '0/1 nodes are available: 1 No preemption victims found for incoming pod.',
  },
  'no pod is evicted if that would not free enough room': {
    placed: { a: [pod('equal', { cpu: '3', priority: 100 }), pod('small')] },
    expected: '0/1 nodes are available: 1 Insufficient cpu.',
  },
  'no pod is evicted from an unschedulable node': {
    placed: { a: [pod('small', { cpu: '4' })] },
    specs: { a: { unschedulable: true } },
    expected: notHelpful,
  },
  'no eviction helps a pod that is larger than the node': {
    placed: { a: [pod('small')] },
    wanted: important({ cpu: '5' }),
    expected: notHelpful,
  },
  'no eviction helps a pod whose required affinity does not hold': {
    placed: { a: [pod('small')] },
    wanted: important({ spec: { affinity: { podAffinity: away.affinity?.podAntiAffinity } } }),
    expected: notHelpful,
  },
  'no eviction helps on a node without the label of a spread constraint': {
    placed: { a: [pod('small')] },
    wanted: important({
      spec: { topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' }] },
    }),
    expected: notHelpful,
  },
  'prefers the node where no disruption budget is violated': {
    placed: { a: [pod('kept', { cpu: '4' })], b: [pod('free', { cpu: '4', priority: 50 })] },
    budgets: [budget('kept', 0)],
    expected: 'b: free',
  },
  'spares a pod with a disruption budget if another pod on the node can be evicted': {
    placed: { a: [pod('kept', { cpu: '2' }), pod('free', { cpu: '2', priority: 50 })] },
    budgets: [budget('kept', 0)],
    expected: 'a: free',
  },
  'evicting a pod that is already in disruptedPods does not violate its budget': {
    placed: { a: [pod('kept', { cpu: '4' })], b: [pod('free', { cpu: '4', priority: 50 })] },
    budgets: [budget('kept', 0, { disruptedPods: { kept: '2026-01-01T00:00:00Z' } })],
    expected: 'a: kept',
  },
  'no disruption budget protects a pod without labels': {
    placed: {
      a: [
        { ...pod('bare', { cpu: '2' }), metadata: { name: 'bare', uid: 'bare', namespace: 'default' } },
        pod('free', { cpu: '2', priority: 50 }),
      ],
    },
    budgets: [
      { ...budget('rest', 0), spec: { selector: { matchExpressions: [{ key: 'app', operator: 'DoesNotExist' }] } } },
    ],
    expected: 'a: bare',
  },
  'a pod that violates one disruption budget does not use up later ones': {
    placed: { a: [pod('kept', { priority: 2 }), pod('free', { priority: 1 }), pod('least')] },
    budgets: [
      budget('kept', 0),
      { ...budget('all', 2), spec: { selector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] } } },
    ],
    expected: 'a: least',
  },
  'violates a disruption budget if there is no other choice': {
    placed: { a: [pod('kept', { cpu: '4' })] },
    budgets: [budget('kept', 0)],
    expected: 'a: kept',
  },
  'prefers the node whose highest victim priority is lowest': {
    placed: {
      a: [pod('p9', { cpu: '4', priority: 9 })],
      b: [pod('p5', { priority: 5, cpu: '3' }), pod('p1', { priority: 1 })],
    },
    expected: 'b: p5',
  },
  'if the highest victim priorities are equal, prefers the smallest sum of priorities': {
    placed: {
      a: [pod('a1', { cpu: '2', priority: 5 }), pod('a2', { cpu: '2', priority: 4 })],
      b: [pod('b1', { cpu: '2', priority: 5 }), pod('b2', { cpu: '2', priority: 1 })],
    },
    wanted: important({ cpu: '4' }),
    expected: 'b: b1 b2',
  },
  'if the sums of priorities are equal, prefers the node with the fewest victims': {
    placed: { a: [pod('a1', { cpu: '2' }), pod('a2', { cpu: '2' })], b: [pod('b1', { cpu: '4' })] },
    wanted: important({ cpu: '4' }),
    expected: 'b: b1',
  },
  'if all else is equal, prefers the node whose victims started last': {
    placed: { a: [pod('old', { cpu: '4' })], b: [pod('new', { cpu: '4', startTime: '2026-01-02T00:00:00Z' })] },
    expected: 'b: new',
  },
  'evicts only the pod that violates the preemptor’s anti-affinity': {
    placed: { a: [pod('noisy'), pod('quiet')] },
    wanted: important({ cpu: '1', spec: away }),
    expected: 'a: noisy',
  },
};
for (const [name, { placed, specs, wanted = important(), budgets = [], expected }] of Object.entries(cases)) {
  void t.test(`preemption: ${name}`, (t) => {
    for (let startAt = 0; startAt < 2; startAt++) {
      const plan = leastHarmful(preemptionCandidates(podInfoOf(wanted), cacheOf(placed, specs), budgets, { startAt }));
      const names = plan.node === undefined ? [] : plan.victims.map(({ metadata }) => metadata?.name);
      t.match(plan.node === undefined ? plan.message : `${plan.node}: ${names.join(' ')}`, expected);
    }
    t.end();
  });
}

void t.test('ineligible finds pods that cannot preempt others', (t) => {
  const leaving = (reason: string): Pod => {
    const victim = pod('victim');
    return {
      ...victim,
      metadata: { ...victim.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
      status: { conditions: [{ type: 'DisruptionTarget', status: 'True', reason }] },
    };
  };
  const preempted = leaving('PreemptionByScheduler');
  const never = important({ spec: { preemptionPolicy: 'Never' } });
  const rows: [name: string, wanted: Pod, placed: Pod, nominated: string | undefined, why: RegExp | undefined][] = [
    ['a high-priority pod may preempt', important(), pod('other'), undefined, undefined],
    ['a pod with preemptionPolicy Never', never, pod('other'), undefined, /preemptionPolicy=Never/],
    ['a pod whose victims are terminating', important(), preempted, 'a', /terminating pod on the nominated node/],
    ['the terminating pod was not preempted', important(), leaving('EvictionByEvictionAPI'), 'a', undefined],
    ['a pod whose victims are gone', important(), pod('other'), 'a', undefined],
    ['the terminating pod is on another node', important(), preempted, 'b', undefined],
    [
      'the nominated node no longer suits',
      important({ spec: { nodeSelector: { a: 'b' } } }),
      preempted,
      'a',
      undefined,
    ],
  ];
  for (const [name, wanted, placed, nominated, why] of rows) {
    const answer = ineligible(podInfoOf(wanted), cacheOf({ a: [placed], b: [] }), nominated);
    if (why === undefined) t.equal(answer, undefined, name);
    else t.match(answer, why, name);
  }
  t.end();
});

void t.test('preempting one pod of a PodGroup with disruptionMode `all` evicts the whole group', (t) => {
  const stored = new StoredObjects();
  stored.add(podGroups, {
    metadata: { name: 'g', namespace: 'default' },
    spec: { schedulingPolicy: { basic: {} }, disruptionMode: { all: {} }, priority: 1 },
  });
  const cache = new ClusterCache(stored.listers);
  for (const name of ['a', 'b']) {
    cache.setNode(node(name));
    const spec = { nodeName: name, schedulingGroup: { podGroupName: 'g' } };
    cache.setPod(pod(`of-${name}`, { cpu: '3', priority: 1, spec }));
  }
  const wanted = podInfoOf(important({ spec: { nodeSelector: { 'kubernetes.io/hostname': 'b' } } }));
  const plan = leastHarmful(preemptionCandidates(wanted, cache, []));
  t.hasStrict(plan, { node: 'b', victims: [{ metadata: { name: 'of-a' } }, { metadata: { name: 'of-b' } }] });
  t.end();
});

void t.test('Nominations keep lower-priority pods from taking the room of a nominated pod', (t) => {
  const cache = cacheOf({ a: [pod('there')] });
  const nominations = new Nominations();
  nominations.set(important(), 'a');
  const fits = (asker: Pod): boolean => {
    const options = { random: seededRandom(1), expected: nominations.before(asker) };
    return chooseNode(podInfoOf(asker), cache, options).node !== undefined;
  };
  t.notOk(fits(pod('less', { cpu: '2' })), 'three of four CPUs are used or reserved');
  t.ok(fits(pod('less', { cpu: '1' })));
  t.ok(fits(pod('more', { cpu: '2', priority: 101 })));
  t.ok(fits(important()), 'its own nomination does not block it');
  t.hasStrict(nominations.lowerOn('a', 101), [{ metadata: { name: 'important' } }]);
  t.strictSame(nominations.lowerOn('a', 100), []);
  nominations.delete('important');
  t.ok(fits(pod('less', { cpu: '2' })));
  t.end();
});

void t.test('a pod that is only nominated does not satisfy required pod affinity', async (t) => {
  const follower = podInfoOf(pod('follower', { spec: { affinity: { podAffinity: away.affinity?.podAntiAffinity } } }));
  const options = { random: seededRandom(1), expected: [{ info: podInfoOf(pod('noisy')), node: 'a' }] };
  t.equal(chooseNode(follower, cacheOf({ a: [] }), options).node?.name, undefined);
  t.equal(chooseNode(follower, cacheOf({ a: [pod('bound', { app: 'noisy' })] }), options).node?.name, 'a');
});

void t.test('a nominated pod does not lower the score of its node', async (t) => {
  const expected = [{ info: podInfoOf(important({ cpu: '3' })), node: 'a' }];
  const cache = cacheOf({ a: [], b: [pod('there')] });
  t.equal(chooseNode(podInfoOf(pod('next')), cache, { random: seededRandom(1), expected }).node?.name, 'a');
});

void t.test('anti-affinity to a nominated pod rules out its node, but not the rest of its zone', async (t) => {
  const cache = cacheOf({});
  for (const name of ['a', 'b']) cache.setNode({ ...node(name), metadata: { name, labels: { zone: 'z' } } });
  const term = { topologyKey: 'zone', labelSelector: { matchLabels: { app: 'noisy' } } };
  const spec = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
  const options = { random: seededRandom(1), expected: [{ info: podInfoOf(pod('noisy')), node: 'a' }] };
  const { nodes } = feasibleNodes(podInfoOf(pod('quiet', { spec })), cache, options);
  t.strictSame(
    nodes.map(({ name }) => name),
    ['b'],
  );
});
