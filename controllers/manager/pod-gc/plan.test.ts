import t from 'tap';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { planPodGc } from './plan.ts';

const nodeOf = (name: string, ready: string, taint?: string): Node => ({
  metadata: { name },
  spec: { taints: taint === undefined ? [] : [{ key: `node.kubernetes.io/${taint}`, effect: 'NoExecute' }] },
  status: { conditions: [{ type: 'Ready', status: ready }] },
});
const nodes = [
  nodeOf('well', 'True', 'out-of-service'),
  nodeOf('silent', 'Unknown'),
  nodeOf('broken', 'Unknown', 'out-of-service'),
];
const podOf = (
  name: string,
  nodeName: string,
  more: { deleted?: boolean; reason?: string; day?: number } = {},
): Pod => ({
  metadata: {
    name,
    creationTimestamp: `2026-01-0${more.day ?? 1}T00:00:00Z`,
    deletionTimestamp: more.deleted ? '2026-01-09T00:00:00Z' : undefined,
  },
  spec: { nodeName, containers: [] },
  status: more.day === undefined ? { phase: 'Running' } : { phase: 'Failed', reason: more.reason },
});
const namesOf = (pods: readonly Pod[]): string => pods.map(({ metadata }) => metadata?.name).join(' ');

void t.test('planPodGc finds pods that no other component will delete', (t) => {
  const pods = [
    podOf('runs', 'broken'),
    podOf('ends', 'silent', { deleted: true }),
    podOf('ends-well', 'well', { deleted: true }),
    podOf('lost', 'broken', { deleted: true }),
    podOf('unscheduled', '', { deleted: true }),
    podOf('orphan', 'gone'),
    podOf('fresh-orphan', 'just-gone'),
    podOf('newest', 'well', { day: 4 }),
    podOf('evicted', 'well', { day: 3, reason: 'Evicted' }),
    podOf('oldest', 'well', { day: 2 }),
  ];
  const missingSinceMs = new Map([
    ['gone', 0],
    ['just-gone', 900],
  ]);
  const nodeNamed = (name: string): Node | undefined => nodes.find(({ metadata }) => metadata?.name === name);
  const input = { pods, nodeNamed, missingSinceMs, nowMs: 1_000, quarantineMs: 500 };
  for (const terminatedPodsMax of [-1, 0, 3, 4]) t.strictSame(planPodGc({ ...input, terminatedPodsMax }).excess, []);
  const plan = planPodGc({ ...input, terminatedPodsMax: 1 });
  t.equal(namesOf(plan.abandoned), 'lost unscheduled');
  t.equal(namesOf(plan.orphaned), 'orphan');
  t.equal(namesOf(plan.excess), 'evicted oldest');
  t.strictSame([...plan.missingNodes], ['gone', 'just-gone']);
  t.end();
});
