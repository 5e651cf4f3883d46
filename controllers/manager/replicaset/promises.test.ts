import t from 'tap';
import { isReady } from '../../../api/meta/conditions.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { planReplicas } from './plan.ts';

function podOf(random: Random, i: number): Pod {
  const phase = ['Pending', 'Running', 'Running', 'Running'][random.below(4)] ?? '';
  const isReady = phase === 'Running' && random.below(3) > 0;
  const time = new Date(1e12 + random.below(1e9)).toISOString();
  const annotations: Record<string, string> = {};
  if (random.below(4) === 0) annotations['controller.kubernetes.io/pod-deletion-cost'] = String(random.below(9) - 4);
  return {
    metadata: { name: `p${i}`, uid: `p${i}`, creationTimestamp: time, annotations },
    spec: {
      containers: [],
      ...(phase === 'Running' || random.below(2) === 0 ? { nodeName: `n${random.below(3)}` } : {}),
    },
    status: {
      phase,
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: time }],
      containerStatuses: [{ name: 'c', image: '', imageID: '', ready: isReady, restartCount: random.below(3) }],
    },
  };
}

void t.test('a ReplicaSet reaches its size in one step, and deletes ready pods last', (t) => {
  const random = seededRandom(1);
  for (let run = 0; run < 2000; run++) {
    const pods = Array.from({ length: random.below(12) }, (_, i) => podOf(random, i));
    const replicas = random.below(12);
    const plan = planReplicas({ spec: { replicas, selector: {} } }, pods, () => pods, 1e12 + 1e9);
    const doomed = new Set(plan.action === 'delete' ? plan.pods : []);
    const left = pods.filter((pod) => !doomed.has(pod));
    const size = left.length + (plan.action === 'create' ? plan.count : 0);
    const ready = [pods, left].map((each) => each.filter(isReady).length);
    const isKept = ready[1] === Math.min(ready[0] ?? 0, replicas);
    if (size !== replicas || !isKept) t.fail(`${pods.length} pods to ${replicas}: ${size}, ready ${ready.join(' → ')}`);
  }
  t.end();
});
