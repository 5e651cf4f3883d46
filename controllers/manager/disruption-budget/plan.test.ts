import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodDisruptionBudgetSpec, PodDisruptionBudgetStatus } from '../../../api/types/policy-v1.ts';
import { failedStatus, planBudget, type BudgetView } from './plan.ts';

const now = '2026-01-02T00:00:00Z';
/** A pod is ready unless its name ends in `x`. The suffix `d` means terminating, and `u` means without a controller. */
const podOf = (text: string): Pod => ({
  metadata: {
    name: text,
    deletionTimestamp: text.endsWith('d') ? now : undefined,
    ownerReferences: text.endsWith('u') ? [] : [{ apiVersion: 'v1', kind: 'X', name: 'x', uid: 'x', controller: true }],
  },
  status: { conditions: [{ type: 'Ready', status: text.endsWith('x') ? 'False' : 'True' }] },
});
const view = (spec: PodDisruptionBudgetSpec, pods: string, status?: PodDisruptionBudgetStatus): BudgetView => ({
  budget: { metadata: { name: 'b', generation: 1 }, spec, status },
  pods: pods.split(' ').filter(Boolean).map(podOf),
  scales: new Map([['x', { uid: 'x', replicas: 4 }]]),
  nowMs: Date.parse(now),
  now,
});

void t.test('planBudget computes how many pods a budget allows to be evicted', (test) => {
  const evicted = (time: string) => ({ disruptedPods: { a: time } });
  const cases: [string, BudgetView, expected: number, desired: number, healthy: number, allowed: number][] = [
    ['numeric minAvailable: expectedPods is the pod count', view({ minAvailable: 1 }, 'a b cx'), 3, 1, 2, 1],
    ['minAvailable as a percentage of the desired replicas', view({ minAvailable: '50%' }, 'a b c'), 4, 2, 3, 1],
    ['maxUnavailable: missing pods count as unavailable', view({ maxUnavailable: 1 }, 'a b c'), 4, 3, 3, 0],
    ['terminating pods are not healthy', view({ maxUnavailable: 1 }, 'a b c d ed'), 4, 3, 3, 0],
    ['all desired pods are healthy', view({ maxUnavailable: 1 }, 'a b c e'), 4, 3, 4, 1],
    ['no pods, no evictions', view({ minAvailable: 0 }, ''), 0, 0, 0, 0],
    [
      'a pod with a granted eviction is not healthy',
      view({ minAvailable: 1 }, 'a b', evicted('2026-01-01T23:59:00Z')),
      2,
      1,
      1,
      0,
    ],
    ['a granted eviction expires', view({ minAvailable: 1 }, 'a b', evicted('2026-01-01T23:57:00Z')), 2, 1, 2, 1],
  ];
  for (const [name, of, expected, desired, healthy, allowed] of cases) {
    const { expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed, conditions } = planBudget(of).status;
    test.strictSame(
      [expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed],
      [expected, desired, healthy, allowed],
      name,
    );
    test.equal(conditions?.[0]?.status, allowed > 0 ? 'True' : 'False', `${name}: condition`);
  }
  test.equal(planBudget(view({ maxUnavailable: 1 }, 'a bu')).unmanaged.length, 1);
  test.match(failedStatus(view({}, '', { disruptionsAllowed: 3 }), 'why'), { disruptionsAllowed: 0 });
  test.end();
});
