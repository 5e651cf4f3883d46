import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type {
  DeviceTaint,
  DeviceTaintRule,
  DeviceToleration,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import { evictionOf } from './plan.ts';
import { ruleStatus, type RuleView } from './rule-status.ts';

const addedMs = Date.parse('2026-01-01T00:00:00Z');
const taint = (effect = 'NoExecute'): DeviceTaint => ({ key: 'broken', effect, timeAdded: '2026-01-01T00:00:00Z' });
const pod: Pod = {
  metadata: { name: 'p', namespace: 'n', uid: 'p' },
  spec: { nodeName: 'n1', containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: 'c' }] },
};
const claimOf = (tolerations: DeviceToleration[] = [], reserved = 'p'): ResourceClaim => ({
  metadata: { name: 'c', namespace: 'n' },
  status: {
    allocation: { devices: { results: [{ request: 'r', driver: 'd', pool: 'pool', device: 'gpu-1', tolerations }] } },
    reservedFor: [{ resource: 'pods', name: reserved, uid: reserved }],
  },
});
const sliceOf = (taints: DeviceTaint[], generation = 1): ResourceSlice => ({
  spec: {
    driver: 'd',
    pool: { name: 'pool', generation, resourceSliceCount: 1 },
    devices: [{ name: 'gpu-1', taints }, { name: 'gpu-2' }],
  },
});
const ruleOf = (effect: string, device?: string): DeviceTaintRule => ({
  metadata: { name: 'rule', uid: 'rule', generation: 3 },
  spec: { deviceSelector: { driver: 'd', device }, taint: taint(effect) },
});
const viewOf = (
  slices: ResourceSlice[],
  claim: ResourceClaim,
  rules: DeviceTaintRule[],
  evictedPods = 0,
): RuleView => ({
  claimNamed: () => claim,
  slicesOf: () => slices,
  rules,
  pods: [pod],
  claims: [claim],
  slices,
  evictedPods,
});

void t.test('evictionOf returns the time at which a pod is evicted because its device is tainted', (t) => {
  const exists = (more: DeviceToleration = {}): DeviceToleration => ({ operator: 'Exists', ...more });
  const healthy = [sliceOf([])];
  const broken = [sliceOf([taint()])];
  const cases: [string, ResourceSlice[], ResourceClaim, DeviceTaintRule[], afterSeconds: number | undefined][] = [
    ['a healthy device', healthy, claimOf(), [], undefined],
    ['the driver taints the device', broken, claimOf(), [], 0],
    ['a rule taints the device', healthy, claimOf(), [ruleOf('NoExecute')], 0],
    ['a rule for another device', healthy, claimOf(), [ruleOf('NoExecute', 'gpu-2')], undefined],
    ['a taint with the effect NoSchedule', healthy, claimOf(), [ruleOf('NoSchedule')], undefined],
    ['tolerated', broken, claimOf([exists()]), [], undefined],
    ['tolerated for a minute', broken, claimOf([exists({ tolerationSeconds: 60 })]), [], 60],
    ['another key is tolerated', broken, claimOf([exists({ key: 'slow' })]), [], 0],
    ['reserved for another pod', broken, claimOf([], 'q'), [], undefined],
    ['taints of an old generation', [sliceOf([taint()]), sliceOf([], 2)], claimOf(), [], undefined],
  ];
  for (const [name, slices, claim, rules, seconds] of cases) {
    const eviction = evictionOf(pod, viewOf(slices, claim, rules));
    t.equal(eviction && (eviction.dueMs - addedMs) / 1000, seconds, name);
  }
  t.end();
});

void t.test('ruleStatus reports the eviction’s progress, and a forecast for a rule with the effect None', (t) => {
  const now = '2026-01-02T00:00:00Z';
  const conditionOf = (rule: DeviceTaintRule, claim: ResourceClaim, evictedPods = 0) =>
    ruleStatus(rule, viewOf([sliceOf([])], claim, [rule], evictedPods), now)?.conditions?.[0];
  const evicting = ruleOf('NoExecute');
  t.hasStrict(conditionOf(evicting, claimOf()), {
    type: 'EvictionInProgress',
    status: 'True',
    reason: 'PodsPendingEviction',
    message: '1 pod needs to be evicted in 1 namespace.',
    observedGeneration: 3,
  });
  t.hasStrict(conditionOf(evicting, claimOf([], 'q')), { status: 'False', reason: 'NotStarted', message: '' });
  const message = '2 pods evicted since starting the controller.';
  t.hasStrict(conditionOf(evicting, claimOf([], 'q'), 2), { reason: 'Completed', message });
  t.match(conditionOf(ruleOf('None'), claimOf()), {
    reason: /^NoEffect$/,
    message: /^2 published devices selected\. 1 allocated device selected\. 1 pod would be evicted in 1 namespace if/,
  });
  const done = { ...evicting, status: ruleStatus(evicting, viewOf([], claimOf(), [evicting]), now) };
  t.equal(ruleStatus(done, viewOf([], claimOf(), [done]), now), undefined, 'an unchanged status is not written again');
  t.end();
});
