import t from 'tap';
import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { fenceposts, resolveIntOrPercent, type IntOrPercent } from './fenceposts.ts';
import { isScalingEvent, planCleanup, planNewSet, planOldSets, planScale, type Resize } from './plan.ts';
import { maxRevision, newReplicaSet, newSetAnnotations } from './revisions.ts';
import { rolloutStatus } from './status.ts';
import { sameTemplate, templateHash } from './template-hash.ts';

const deployment = (
  replicas: number,
  maxSurge: IntOrPercent = '25%',
  maxUnavailable: IntOrPercent = '25%',
  type = 'RollingUpdate',
): Deployment => ({
  metadata: { name: 'd', namespace: 'n', uid: 'u', generation: 1 },
  spec: { replicas, template: {}, strategy: { type, rollingUpdate: { maxSurge, maxUnavailable } } },
});

interface SetFacts {
  available?: number;
  desired?: number;
  max?: number;
  revision?: number;
}

/** The first letter of `name` sets the creation time: `a` is the oldest, `b` a second younger, and so on. */
function set(
  name: string,
  replicas: number,
  { available = replicas, desired, max, revision }: SetFacts = {},
): ReplicaSet {
  const annotations: Record<string, string> = {};
  if (desired !== undefined) annotations['deployment.kubernetes.io/desired-replicas'] = String(desired);
  if (max !== undefined) annotations['deployment.kubernetes.io/max-replicas'] = String(max);
  if (revision !== undefined) annotations['deployment.kubernetes.io/revision'] = String(revision);
  const second = String(name.charCodeAt(0) - 97).padStart(2, '0');
  return {
    metadata: { name, uid: name, annotations, generation: 1, creationTimestamp: `2026-01-01T00:00:${second}Z` },
    spec: { replicas },
    status: { replicas, availableReplicas: available, readyReplicas: available, observedGeneration: 1 },
  };
}

const sizes = (resizes: readonly Resize[]): Record<string, number> =>
  Object.fromEntries(resizes.map((r) => [r.set.metadata?.name ?? '', r.replicas]));

void t.test('fenceposts() rounds maxSurge up and maxUnavailable down, and never leaves both at 0', (test) => {
  const cases: [number, IntOrPercent, IntOrPercent, number, number][] = [
    [10, '25%', '25%', 3, 2],
    [3, '25%', '25%', 1, 0],
    [1, '25%', '25%', 1, 0],
    [10, 0, 0, 0, 1],
    [10, '0%', '5%', 0, 1],
    [10, 5, 20, 5, 10],
    [0, '25%', '25%', 0, 0],
  ];
  for (const [replicas, surge, unavailable, maxSurge, maxUnavailable] of cases) {
    test.strictSame(
      fenceposts(deployment(replicas, surge, unavailable)),
      { maxSurge, maxUnavailable },
      `${replicas} ${surge} ${unavailable}`,
    );
  }
  test.strictSame(fenceposts(deployment(10, 3, 3, 'Recreate')), { maxSurge: 0, maxUnavailable: 0 }, 'Recreate');
  test.equal(resolveIntOrPercent('nonsense', 10, true), 0);
  test.end();
});

void t.test('planNewSet grows within maxSurge and shrinks to the wanted size', (test) => {
  const cases: [string, Deployment, number, number, number | undefined][] = [
    ['a fresh Deployment', deployment(10), 0, 0, 10],
    ['scales up by maxSurge', deployment(10, 3, 0), 0, 10, 3],
    ['maxSurge is used up', deployment(10, 3, 0), 3, 10, undefined],
    ['removed old pods allow more new ones', deployment(10, 3, 0), 3, 8, 5],
    ['not beyond the wanted number', deployment(10, 5, 0), 8, 2, 10],
    ['complete', deployment(10), 10, 0, undefined],
    ['a new set above the wanted size shrinks', deployment(10), 12, 0, 10],
    ['Recreate scales up at once', deployment(10, 0, 0, 'Recreate'), 0, 0, 10],
  ];
  for (const [name, d, current, old, expected] of cases) {
    test.equal(planNewSet(d, set('z', current), [set('a', old)])?.replicas, expected, name);
  }
  test.end();
});

void t.test('planOldSets removes broken pods first and keeps the minimum available', (test) => {
  const cases: [string, Deployment, ReplicaSet | undefined, ReplicaSet[], Record<string, number>][] = [
    ['scales down by maxUnavailable at once', deployment(10, 0, 2), set('z', 0), [set('a', 10)], { a: 8 }],
    [
      'no scale-down while new pods are unavailable',
      deployment(10, 2, 0),
      set('z', 2, { available: 0 }),
      [set('a', 10)],
      {},
    ],
    ['each available new pod replaces an old one', deployment(10, 2, 0), set('z', 2), [set('a', 10)], { a: 8 }],
    ['a broken new version stops the rollout', deployment(10, 3, 2), set('z', 5, { available: 0 }), [set('a', 8)], {}],
    [
      'broken old pods first, then the oldest',
      deployment(10, 2, 2),
      set('z', 2),
      [set('a', 5, { available: 5 }), set('b', 5, { available: 3 })],
      { b: 3, a: 3 },
    ],
    [
      'broken old pods stay while the new pods are unavailable too',
      deployment(10, 0, 2),
      set('z', 2, { available: 0 }),
      [set('a', 8, { available: 0 })],
      { a: 8 },
    ],
    ['no old pods', deployment(10), set('z', 10), [set('a', 0)], {}],
    ['old pods beyond the wanted number are removed', deployment(5, 2, 0), set('z', 5), [set('a', 2)], { a: 0 }],
  ];
  for (const [name, d, newSet, old, expected] of cases) {
    const changed = planOldSets(d, newSet, old).filter((r) => r.replicas !== r.set.spec?.replicas);
    const wanted = Object.fromEntries(
      Object.entries(expected).filter(([k, v]) => old.find((s) => s.metadata?.name === k)?.spec?.replicas !== v),
    );
    test.strictSame(sizes(changed), wanted, name);
  }
  test.end();
});

void t.test('a rolling update completes within its bounds for all small sizes', (test) => {
  for (const replicas of [1, 2, 3, 5, 10]) {
    for (const [surge, unavailable] of [
      [1, 0],
      [0, 1],
      [2, 2],
      ['25%', '25%'],
      [0, 0],
      ['100%', 0],
      [0, '100%'],
    ] as const) {
      const d = deployment(replicas, surge, unavailable);
      const { maxSurge, maxUnavailable } = fenceposts(d);
      let fresh = 0;
      let old = replicas;
      let steps = 0;
      for (; steps < 100 && (fresh !== replicas || old !== 0); steps++) {
        const newSet = set('z', fresh);
        const grow = planNewSet(d, newSet, [set('a', old)]);
        if (grow) fresh = grow.replicas;
        else old = planOldSets(d, newSet, [set('a', old)])[0]?.replicas ?? old;
        if (fresh + old > replicas + maxSurge || fresh + old < replicas - maxUnavailable) break;
      }
      test.strictSame([fresh, old], [replicas, 0], `${replicas} replicas, ${surge}/${unavailable}, ${steps} steps`);
    }
  }
  test.end();
});

void t.test('planScale divides a new replica count among the ReplicaSets', (test) => {
  const at = (max: number, desired: number): SetFacts => ({ max, desired });
  const cases: [string, Deployment, ReplicaSet | undefined, ReplicaSet[], Record<string, number>][] = [
    ['the only active set gets all replicas', deployment(10), set('z', 0), [set('a', 5)], { a: 10 }],
    ['no active set: the new set gets all replicas', deployment(10), set('z', 0), [set('a', 0)], { z: 10 }],
    [
      'no active set and no new set: the newest old set gets all replicas',
      deployment(10),
      undefined,
      [set('a', 0), set('b', 0)],
      { b: 10 },
    ],
    [
      'the new set has all replicas: old sets scale to 0',
      deployment(10),
      set('z', 10, { desired: 10 }),
      [set('a', 5)],
      { a: 0 },
    ],
    [
      'scales up in proportion',
      deployment(15, 3, 2),
      set('z', 5, at(13, 10)),
      [set('a', 8, at(13, 10))],
      { a: 11, z: 7 },
    ],
    [
      'scales down in proportion, and the older set loses the remainder',
      deployment(5, 0, 0),
      set('z', 5, at(10, 10)),
      [set('a', 5, at(10, 10))],
      { a: 2, z: 3 },
    ],
    [
      'the largest set gets the remainder',
      deployment(20, 0, 1),
      set('z', 3, at(10, 10)),
      [set('a', 4, at(10, 10)), set('b', 3, at(10, 10))],
      { a: 8, z: 6, b: 6 },
    ],
    ['to zero', deployment(0, 3, 2), set('z', 5, at(13, 10)), [set('a', 8, at(13, 10))], { a: 0, z: 0 }],
    ['Recreate with two active sets: no scaling', deployment(10, 0, 0, 'Recreate'), set('z', 5), [set('a', 5)], {}],
  ];
  for (const [name, d, newSet, old, expected] of cases)
    test.strictSame(sizes(planScale(d, newSet, old)), expected, name);
  test.ok(isScalingEvent(deployment(5), [set('a', 3, { desired: 3 })]), 'a new replica count is a scaling event');
  test.notOk(
    isScalingEvent(deployment(3), [set('a', 3, { desired: 3 }), set('b', 0, { desired: 9 })]),
    'sets without pods do not count',
  );
  test.end();
});

void t.test('planCleanup keeps the history limit and never deletes a set with pods', (test) => {
  const old = [
    set('a', 0, { revision: 3 }),
    set('b', 0, { revision: 1 }),
    set('c', 2, { revision: 2 }),
    set('d', 0, { revision: 4 }),
  ];
  const names = (limit: number): (string | undefined)[] =>
    planCleanup({ ...deployment(1), spec: { template: {}, revisionHistoryLimit: limit } }, old).map(
      (s) => s.metadata?.name,
    );
  test.strictSame(names(10), []);
  test.strictSame(names(3), ['b']);
  test.strictSame(names(2), ['b'], 'c stays, because it has pods');
  test.strictSame(names(0), ['b', 'a', 'd']);
  test.end();
});

void t.test('newSetAnnotations sets a ReplicaSet’s revision, and records its earlier ones', (test) => {
  const d: Deployment = {
    ...deployment(3),
    metadata: {
      annotations: { 'kubernetes.io/change-cause': 'x', 'kubectl.kubernetes.io/last-applied-configuration': '{}' },
    },
  };
  const fresh = newSetAnnotations(d, {}, 1n, true);
  test.strictSame(fresh, {
    'kubernetes.io/change-cause': 'x',
    'deployment.kubernetes.io/revision': '1',
    'deployment.kubernetes.io/desired-replicas': '3',
    'deployment.kubernetes.io/max-replicas': '4',
  });
  const again = newSetAnnotations(d, fresh, 3n, false);
  test.equal(again['deployment.kubernetes.io/revision'], '3');
  test.equal(again['deployment.kubernetes.io/revision-history'], '1');
  test.equal(newSetAnnotations(d, again, 5n, false)['deployment.kubernetes.io/revision-history'], '1,3');
  const history = 'deployment.kubernetes.io/revision-history';
  const long = newSetAnnotations(d, { ...again, [history]: `1,22${',2'.repeat(998)}` }, 5n, false);
  test.equal(long[history], `22${',2'.repeat(998)},3`, 'the history keeps the last 2,000 characters');
  test.strictSame(newSetAnnotations(d, again, 2n, false), again, 'a lower revision changes nothing');
  const adopted = { metadata: { annotations: { 'deployment.kubernetes.io/revision': '3546343826724305832' } } };
  test.equal(maxRevision([adopted as ReplicaSet]) + 1n, 3546343826724305833n, 'a huge revision loses no precision');
  test.end();
});

void t.test('templateHash is stable and depends on the collision count; sameTemplate ignores the hash', (test) => {
  const template = { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  const reordered = { spec: { containers: [{ image: 'i', name: 'c' }] }, metadata: { labels: { app: 'a' } } };
  test.equal(templateHash(template), templateHash(reordered));
  test.match(templateHash(template), /^[bcdfghjklmnpqrstvwxz2456789]{1,10}$/);
  test.not(templateHash(template), templateHash(template, 1));
  const made = newReplicaSet(
    { metadata: { name: 'd' }, spec: { template, selector: { matchLabels: { app: 'a' } } } },
    1n,
  );
  test.ok(sameTemplate(made.spec?.template, template));
  test.strictSame(made.spec?.selector?.matchLabels, made.spec?.template?.metadata?.labels);
  test.notOk(sameTemplate(template, { ...template, spec: { containers: [{ name: 'c', image: 'j' }] } }));
  const spread = (more: object): typeof template => {
    const constraint = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', ...more };
    return { ...template, spec: { ...template.spec, topologySpreadConstraints: [constraint] } as never };
  };
  test.notOk(sameTemplate(spread({}), spread({ labelSelector: {} })), 'an empty selector differs from no selector');
  test.ok(sameTemplate(spread({}), spread({ matchLabelKeys: [] })));
  test.end();
});

void t.test('rolloutStatus reports the progress of a rollout', (test) => {
  const now = { ms: Date.parse('2026-01-01T01:00:00Z'), text: '2026-01-01T01:00:00Z' };
  const before = {
    type: 'Progressing',
    status: 'True',
    reason: 'ReplicaSetUpdated',
    lastUpdateTime: '2026-01-01T00:00:00Z',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };
  const d = (conditions: object[], status: object = {}): Deployment => ({
    ...deployment(3, 1, 0),
    spec: { ...deployment(3, 1, 0).spec, template: {}, progressDeadlineSeconds: 600 },
    status: { ...status, conditions },
  });
  const counts = { updatedReplicas: 3, replicas: 3, readyReplicas: 1, availableReplicas: 1 };
  const cases: [string, Deployment, ReplicaSet, string, string][] = [
    ['complete', d([before]), set('z', 3), 'True', 'NewReplicaSetAvailable'],
    ['the rollout has progressed', d([before]), set('z', 3, { available: 1 }), 'True', 'ReplicaSetUpdated'],
    ['past its deadline', d([before], counts), set('z', 3, { available: 1 }), 'False', 'ProgressDeadlineExceeded'],
    [
      'scaling after a complete rollout does not exceed the deadline',
      d([{ ...before, reason: 'NewReplicaSetAvailable' }], counts),
      set('z', 3, { available: 1 }),
      'True',
      'NewReplicaSetAvailable',
    ],
  ];
  for (const [name, given, newSet, status, reason] of cases) {
    const found = rolloutStatus(given, newSet, [newSet], now).conditions?.find((c) => c.type === 'Progressing');
    test.match(found, { status, reason }, name);
  }
  const failing = set('z', 3);
  failing.status = {
    replicas: 0,
    conditions: [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: 'quota' }],
  };
  test.hasStrict(
    rolloutStatus(d([]), failing, [failing], now).conditions?.find((c) => c.type === 'ReplicaFailure'),
    { reason: 'FailedCreate' },
  );
  test.end();
});

void t.test('the name of a ReplicaSet has at most 253 characters, and keeps its hash', async (t) => {
  const nameFor = (name: string) => newReplicaSet({ ...deployment(1), metadata: { name } }, 1n).metadata?.name;
  const suffix = `-${templateHash({}, 0)}`;
  for (let length = 235; length <= 253; length++) {
    t.equal(nameFor('d'.repeat(length)), 'd'.repeat(Math.min(length, 253 - suffix.length)) + suffix);
  }
});
