import t from 'tap';
import { tolerates } from '../../../api/pods/tolerations.ts';
import type { Node, Taint } from '../../../api/types/core-v1.ts';
import { evictionTimeMs } from '../taint-eviction/plan.ts';
import { healthAfterHeartbeat, planTaints, silentConditions } from './plan.ts';
import { planEvictions, zoneState } from './zones.ts';

const node = (
  name: string,
  ready: string,
  { taints, zone = 'a', unschedulable }: { taints?: Taint[]; zone?: string; unschedulable?: boolean } = {},
): Node => ({
  metadata: { name, labels: { 'topology.kubernetes.io/zone': zone } },
  spec: { taints, unschedulable },
  status: {
    conditions: [
      { type: 'Ready', status: ready },
      { type: 'DiskPressure', status: 'False' },
    ],
  },
});
const text = (taints: Taint[] | undefined): string[] | undefined =>
  taints?.map((taint) => `${taint.key.replace('node.kubernetes.io/', '')}:${taint.effect}`);
const unreachable: Taint[] = [
  { key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' },
  { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' },
];

void t.test('planTaints derives a node’s taints from its conditions', (test) => {
  const foreign = { key: 'example.com/x', effect: 'NoExecute' };
  const cases: [string, Node, boolean, string[] | undefined][] = [
    ['ready', node('n', 'True'), true, undefined],
    ['not ready', node('n', 'False'), true, ['not-ready:NoSchedule', 'not-ready:NoExecute']],
    ['unknown, eviction not allowed yet', node('n', 'Unknown'), false, ['unreachable:NoSchedule']],
    ['already tainted', node('n', 'Unknown', { taints: unreachable }), true, undefined],
    ['no longer evicting', node('n', 'Unknown', { taints: unreachable }), false, ['unreachable:NoSchedule']],
    ['ready again', node('n', 'True', { taints: [foreign, ...unreachable] }), false, ['example.com/x:NoExecute']],
    [
      'from unknown to not ready',
      node('n', 'False', { taints: unreachable }),
      true,
      ['not-ready:NoSchedule', 'not-ready:NoExecute'],
    ],
    ['cordoned', node('n', 'True', { unschedulable: true }), false, ['unschedulable:NoSchedule']],
  ];
  for (const [name, given, mayEvict, expected] of cases)
    test.strictSame(text(planTaints(given, mayEvict, 'now')), expected, name);
  test.end();
});

void t.test('a node’s conditions become Unknown after a grace period without any heartbeat', (test) => {
  test.equal(silentConditions(node('n', 'True'), 39_000, 40_000, 'now'), undefined);
  test.hasStrict(silentConditions(node('n', 'True'), 41_000, 40_000, 'now'), [
    { type: 'Ready', status: 'Unknown', reason: 'NodeStatusUnknown', lastTransitionTime: 'now' },
    { type: 'DiskPressure', status: 'Unknown' },
    { type: 'MemoryPressure', status: 'Unknown', reason: 'NodeStatusNeverUpdated' },
    { type: 'PIDPressure', status: 'Unknown' },
  ]);
  test.equal(
    silentConditions({ metadata: { name: 'new' } }, 50_000, 40_000, 'now'),
    undefined,
    'a new node has a minute to report',
  );
  const first = healthAfterHeartbeat(undefined, { readyHeartbeat: '1', leaseRenewTime: '1' }, 100);
  test.equal(healthAfterHeartbeat(first, { readyHeartbeat: '1', leaseRenewTime: '1' }, 200).heardAtMs, 100);
  test.equal(
    healthAfterHeartbeat(first, { readyHeartbeat: '1', leaseRenewTime: '0' }, 200).heardAtMs,
    200,
    'a changed timestamp is a heartbeat, even if it is earlier',
  );
  test.end();
});

void t.test('planEvictions starts evictions node by node, and allows none if all nodes are down', (test) => {
  const names = (nodes: Node[], secondsLater = 0): string[] => {
    const input = { nodes, budgets: new Map(), allowed: new Set<string>(), nowMs: 0, rate: 0.1 };
    const { mayEvict, budgets } = planEvictions(input);
    if (secondsLater === 0) return [...mayEvict];
    return [...planEvictions({ ...input, budgets, allowed: mayEvict, nowMs: secondsLater * 1000 }).mayEvict];
  };
  const a = node('a', 'Unknown');
  const b = node('b', 'Unknown');
  const ok = node('ok', 'True');
  test.strictSame(names([a, b, ok, node('ok2', 'True')]), ['a']);
  test.strictSame(names([a, b, ok, node('ok2', 'True')], 5), ['a'], 'no second node after five seconds');
  test.strictSame(names([a, b, ok, node('ok2', 'True')], 10), ['a', 'b'], 'the next one ten seconds later');
  test.strictSame(
    names([node('a', 'Unknown', { taints: unreachable }), b, ok, ok]),
    ['a', 'b'],
    'nodes that already have the eviction taint keep it',
  );
  test.strictSame(names([a, b]), [], 'no evictions if all nodes are down');
  const inOldZone = (each: Node): Node => ({
    ...each,
    metadata: { ...each.metadata, labels: { 'failure-domain.beta.kubernetes.io/zone': each.metadata?.name ?? '' } },
  });
  test.strictSame(
    names([inOldZone(a), inOldZone(b), ok]),
    ['a', 'b'],
    'zones with the deprecated label have a rate each',
  );
  const excluded = (each: Node): Node => ({
    ...each,
    metadata: { ...each.metadata, labels: { ...each.metadata?.labels, 'node.kubernetes.io/exclude-disruption': '' } },
  });
  test.strictSame(names([a, b, excluded(ok)]), [], 'an excluded node does not count as healthy');
  test.strictSame(
    names([a, b, excluded(node('ok', 'True', { zone: 'b' }))]),
    [],
    'a zone of excluded nodes does not count as healthy',
  );
  test.strictSame(
    names([excluded(a), excluded(b), node('c', 'Unknown'), ok]),
    ['a'],
    'an excluded node does not count as broken',
  );
  test.strictSame(
    names([node('a', 'Unknown', { taints: unreachable })]),
    [],
    'evictions are canceled if all nodes are down',
  );
  test.strictSame(
    names([a, node('c', 'True', { zone: 'z2' })]),
    ['a'],
    'evictions continue if only one of two zones is down',
  );
  test.equal(zoneState([a, b, node('c', 'Unknown'), ok]), 'partial');
  test.strictSame(names([a, b, node('c', 'Unknown'), ok]), [], 'no evictions in a small, mostly unhealthy zone');
  test.end();
});

void t.test('the first matching tolerationSeconds count from the taint, or from the pod if that is newer', (test) => {
  const taint: Taint = { key: 'k', value: 'v', effect: 'NoExecute', timeAdded: '2026-01-01T00:00:00Z' };
  const addedMs = Date.parse('2026-01-01T00:00:00Z');
  const cases: [string, object, boolean][] = [
    ['exists', { key: 'k', operator: 'Exists' }, true],
    ['equal', { key: 'k', value: 'v' }, true],
    ['another value', { key: 'k', value: 'w' }, false],
    ['another key', { key: 'x', operator: 'Exists' }, false],
    ['everything', { operator: 'Exists' }, true],
    ['another effect', { key: 'k', operator: 'Exists', effect: 'NoSchedule' }, false],
    ['nothing', {}, false],
  ];
  for (const [name, toleration, expected] of cases) test.equal(tolerates(toleration, taint), expected, name);
  const due = (...tolerations: object[]): number | undefined =>
    evictionTimeMs({ spec: { tolerations, containers: [] } }, [taint]);
  test.equal(due(), addedMs, 'a pod without a toleration is evicted at once');
  test.equal(due({ operator: 'Exists' }), undefined, 'a pod without tolerationSeconds is never evicted');
  test.equal(due({ operator: 'Exists', tolerationSeconds: 300 }), addedMs + 300_000);
  const matching = [undefined, 0, 5, 300].map((tolerationSeconds) => ({ operator: 'Exists', tolerationSeconds }));
  for (const first of matching) {
    for (const second of matching) test.equal(due({ key: 'x' }, first, second), due(first), 'the first match decides');
  }
  const later = (ms: number): string => new Date(addedMs + ms).toISOString();
  const spec = { tolerations: [{ operator: 'Exists', tolerationSeconds: 300 }], containers: [] };
  const metadata = { creationTimestamp: later(3_600_000) };
  const conditions = [{ type: 'PodScheduled', status: 'True', lastTransitionTime: later(3_700_000) }];
  test.equal(
    evictionTimeMs({ metadata, spec }, [taint]),
    addedMs + 3_900_000,
    'counts from the creation of a pod that is newer than the taint',
  );
  test.equal(
    evictionTimeMs({ metadata, spec, status: { conditions } }, [taint]),
    addedMs + 4_000_000,
    'counts from when the pod was scheduled',
  );
  test.end();
});
