import t from 'tap';
import type { MetricSpec } from '../../../api/types/autoscaling-v2.ts';
import type { FetchedMetric } from './fetched-metric.ts';
import { newHistory } from './history.ts';
import { afterRescale, needsMetrics, planAutoscaler, type Plan } from './plan.ts';
import { cpuShare, viewOf, type PodState, type Situation } from './testing/target.ts';

const times = (count: number, pod: PodState): PodState[] => Array.from({ length: count }, () => pod);
const replicasOf = (situation: Situation): number => {
  const plan = planAutoscaler(viewOf(situation));
  return plan.rescale?.replicas ?? situation.wanted ?? situation.pods?.length ?? 0;
};
const reasonsOf = ({ status }: Plan): Record<string, string | undefined> =>
  Object.fromEntries((status.conditions ?? []).map(({ type, reason }) => [type, reason]));

/** Each pod requests 100m of CPU and the target utilization is 50 %, so the target usage is 50m per pod. */
const cases: Record<string, readonly [expected: number, situation: Situation]> = {
  'usage at twice the target doubles the replicas': [4, { pods: times(2, { use: 100 }) }],
  'within the tolerance nothing changes': [2, { pods: times(2, { use: 54 }) }],
  'usage at half the target halves the replicas after the stabilization window': [
    2,
    { pods: times(4, { use: 25 }), later: 301, history: { recommendations: [], changes: [] } },
  ],
  'recent higher recommendations prevent a scale-down': [4, { pods: times(4, { use: 25 }), later: 60 }],
  'a scale-up stops at maxReplicas': [10, { pods: times(8, { use: 100 }) }],
  'one step at most doubles the replicas': [8, { pods: times(4, { use: 300 }), spec: { maxReplicas: 100 } }],
  'deleted and failed pods do not count': [
    2,
    { wanted: 1, pods: [{ use: 100 }, { use: 900, isDeleted: true }, { use: 900, phase: 'Failed' }] },
  ],
  'when scaling up, pending pods are assumed to be idle': [
    4,
    { pods: [...times(2, { use: 100 }), ...times(2, { phase: 'Pending' })] },
  ],
  'when scaling up, a pod that has just become ready is assumed to be idle': [
    2,
    { pods: [{ use: 100 }, { use: 100, startedSecondsAgo: 20, changedSecondsAgo: 10 }] },
  ],
  'the usage of a long-running pod counts even if the pod has become unready': [
    4,
    { pods: times(2, { use: 100, isReady: false, changedSecondsAgo: 60 }) },
  ],
  'kubernetes#72775: the CPU usage of a pod that is still starting is ignored': [
    1,
    { wanted: 1, pods: [{ use: 50 }, { use: 900, startedSecondsAgo: 10, isReady: false }] },
  ],
  'kubernetes#84142: surge pods without metrics do not cause a scale-up': [
    1,
    { wanted: 1, pods: [{ use: 1 }, { phase: 'Running' }, { phase: 'Running' }] },
  ],
  'kubernetes#129228: a pod without metrics causes no scale-up while the others are below the target': [
    3,
    { pods: [...times(2, { use: 40 }), {}] },
  ],
  'when scaling up, a pod without metrics is assumed to be idle': [4, { pods: [...times(2, { use: 100 }), {}] }],
  'when scaling down, a pod without metrics counts as being at the target utilization, even above 100 %': [
    3,
    {
      pods: [...times(3, { use: 100 }), {}],
      spec: { metrics: [cpuShare(200)] },
      history: { recommendations: [], changes: [] },
    },
  ],
  'a sidecar’s request is part of the pod’s request': [1, { pods: [{ use: 100, sidecarRequest: 100 }] }],
  'kubernetes#25238: after an apply has reset spec.replicas to 1, the autoscaler scales up at once': [
    4,
    { wanted: 1, present: 8, pods: times(8, { use: 50 }), history: newHistory(8, 0) },
  ],
};

void t.test('planAutoscaler compares the usage of pods with their requests', (t) => {
  for (const [title, [expected, situation]] of Object.entries(cases)) t.equal(replicasOf(situation), expected, title);
  t.end();
});

void t.test('metrics are ignored if the replica count is zero, below minReplicas or above maxReplicas', (t) => {
  const planFor = (wanted: number): Plan => planAutoscaler(viewOf({ wanted, spec: { minReplicas: 2 } }));
  t.strictSame(planFor(12).rescale, { replicas: 10, reason: 'Current number of replicas above Spec.MaxReplicas' });
  t.strictSame(planFor(1).rescale, { replicas: 2, reason: 'Current number of replicas below Spec.MinReplicas' });
  t.equal(planFor(0).rescale, undefined, 'zero replicas disable autoscaling');
  t.hasStrict(reasonsOf(planFor(0)), { ScalingActive: 'ScalingDisabled' });
  const { autoscaler, scale } = viewOf({ wanted: 12 });
  t.notOk(needsMetrics(autoscaler, scale), 'no metrics are needed above maxReplicas');
  t.end();
});

void t.test('the status and the events have the texts of kube-controller-manager', (t) => {
  const view = viewOf({ pods: times(2, { use: 100 }) });
  const plan = afterRescale(view, planAutoscaler(view), undefined);
  const metric = 'cpu resource utilization (percentage of request)';
  t.hasStrict(plan, {
    events: [{ type: 'Normal', reason: 'SuccessfulRescale', message: `New size: 4; reason: ${metric} above target` }],
    status: {
      currentReplicas: 2,
      desiredReplicas: 4,
      lastScaleTime: '2026-01-02T03:04:05Z',
      currentMetrics: [{ resource: { name: 'cpu', current: { averageUtilization: 100, averageValue: '100m' } } }],
      conditions: [
        { type: 'AbleToScale', message: 'the HPA controller was able to update the target scale to 4' },
        {
          type: 'ScalingActive',
          message: `the HPA was able to successfully calculate a replica count from ${metric}`,
        },
        { type: 'ScalingLimited', status: 'False', reason: 'DesiredWithinRange' },
      ],
    },
  });
  const refused = afterRescale(view, planAutoscaler(view), 'the quota is used up');
  t.hasStrict(refused.events, [
    { reason: 'FailedRescale', message: `New size: 4; reason: ${metric} above target; error: the quota is used up` },
  ]);
  t.hasStrict(reasonsOf(refused), { AbleToScale: 'FailedUpdateScale' });
  t.equal(refused.history.changes.length, 0);
  t.end();
});

void t.test('kubernetes#79365: a missing CPU request is an error that names the container', (t) => {
  const plan = planAutoscaler(viewOf({ pods: [{ use: 100, request: null }] }));
  t.equal(plan.rescale, undefined);
  const why = 'failed to get cpu utilization: missing request for cpu in container c of Pod p0';
  const first = `first error is: failed to get cpu resource metric value: ${why}`;
  t.strictSame(plan.events, [
    { type: 'Warning', reason: 'FailedGetResourceMetric', message: why },
    {
      type: 'Warning',
      reason: 'FailedComputeMetricsReplicas',
      message: `invalid metrics (1 invalid out of 1), ${first}`,
    },
  ]);
  t.hasStrict(plan.status.conditions?.[1], {
    type: 'ScalingActive',
    status: 'False',
    reason: 'FailedGetResourceMetric',
    message: `the HPA was unable to compute the replica count: ${why}`,
  });
  t.end();
});

const average = { type: 'AverageValue', averageValue: '10' };
const value = { type: 'Value', value: '10' };
const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'main' };
const sources: Record<string, readonly [spec: MetricSpec, fetched: FetchedMetric, expected: number, name: string]> = {
  'a ContainerResource metric': [
    {
      type: 'ContainerResource',
      containerResource: { name: 'memory', container: 'c', target: { type: 'AverageValue', averageValue: '1Mi' } },
    },
    { samples: new Map(['p0', 'p1'].map((pod) => [pod, { value: 2_097_152_000n, atMs: 0, windowMs: 0 }])) },
    4,
    'memory resource',
  ],
  'a Pods metric': [
    { type: 'Pods', pods: { metric: { name: 'requests' }, target: average } },
    { samples: new Map(['p0', 'p1'].map((pod) => [pod, { value: 20_000n, atMs: 0, windowMs: 0 }])) },
    4,
    'pods metric requests',
  ],
  'an Object metric with a Value target': [
    { type: 'Object', object: { describedObject: ingress, metric: { name: 'requests' }, target: value } },
    { values: [15_000n] },
    3,
    'Ingress metric requests',
  ],
  'an Object metric with an AverageValue target': [
    { type: 'Object', object: { describedObject: ingress, metric: { name: 'requests' }, target: average } },
    { values: [30_000n] },
    3,
    'external metric requests(nil)',
  ],
  'an External metric with an AverageValue target': [
    {
      type: 'External',
      external: { metric: { name: 'jobs', selector: { matchLabels: { queue: 'mail' } } }, target: average },
    },
    { values: [15_000n, 25_000n] },
    4,
    'external metric jobs(&LabelSelector{MatchLabels:map[string]string{queue: mail,},MatchExpressions:[]LabelSelectorRequirement{},})',
  ],
  'an External metric with a Value target': [
    { type: 'External', external: { metric: { name: 'lag' }, target: value } },
    { values: [20_000n] },
    4,
    'external metric lag(nil)',
  ],
};

void t.test('planAutoscaler computes a replica count from each type of metric', (t) => {
  for (const [title, [spec, fetched, expected, name]] of Object.entries(sources)) {
    const plan = planAutoscaler(viewOf({ pods: times(2, {}), spec: { metrics: [spec] }, fetched: [fetched] }));
    t.strictSame(plan.rescale, { replicas: expected, reason: `${name} above target` }, title);
    t.equal(plan.status.currentMetrics?.[0]?.type, spec.type);
  }
  t.end();
});

void t.test('if one metric is unavailable, the others can cause a scale-up, but no scale-down', (t) => {
  const metrics = [cpuShare(50), { type: 'External', external: { metric: { name: 'lag' }, target: value } }];
  const fetched = (error: string): FetchedMetric[] => [{ error }, { values: [1000n] }];
  const down = planAutoscaler(
    viewOf({ pods: times(4, { use: 50 }), spec: { metrics }, fetched: fetched('it is down') }),
  );
  t.equal(down.rescale, undefined);
  t.match(
    down.events.at(-1)?.message,
    /^invalid metrics \(1 invalid out of 2\), first error is: failed to get cpu resource/,
  );
  const lag: FetchedMetric = { values: [50_000n] };
  const up = planAutoscaler(viewOf({ pods: times(2, {}), spec: { metrics }, fetched: [{ error: 'it is down' }, lag] }));
  t.equal(up.rescale?.replicas, 4);
  t.strictSame(
    up.status.currentMetrics?.map(({ type }) => type),
    ['', 'External'],
    'each metric keeps its index',
  );
  t.end();
});

void t.test('an autoscaler scales up from zero only if it scaled to zero itself, not if a user did', (t) => {
  const lag = { type: 'External', external: { metric: { name: 'lag' }, target: value } };
  const spec = { minReplicas: 0, metrics: [lag] };
  const history = { recommendations: [], changes: [] };
  const view = viewOf({ pods: times(1, {}), spec, fetched: [{ values: [0n] }], history });
  const down = afterRescale(view, planAutoscaler(view), undefined);
  t.equal(down.rescale?.replicas, 0);
  t.hasStrict(reasonsOf(down), { ScaledToZero: 'ScaledToZero' });
  const asleep: Situation = { wanted: 0, spec, fetched: [{ values: [25_000n] }], status: down.status };
  t.equal(replicasOf(asleep), 3);
  t.equal(replicasOf({ ...asleep, status: { desiredReplicas: 0 } }), 0);
  const busy = viewOf({ pods: times(1, {}), spec: { metrics: [lag] }, fetched: [{ values: [25_000n] }], history });
  t.hasStrict(reasonsOf(afterRescale(busy, planAutoscaler(busy), undefined)), { ScaledToZero: 'NotScaledToZero' });
  t.end();
});

void t.test('the event of a failed external metric has only the cause, and the summary adds the step', (t) => {
  const spec = { type: 'External', external: { metric: { name: 'q' }, target: { type: 'Value', value: '1' } } };
  const view = viewOf({ wanted: 1, spec: { metrics: [spec] } });
  const [own, summary] = planAutoscaler({ ...view, metrics: new Map([[spec, { error: 'down' }]]) }).events;
  t.match(own?.message, /^unable to get external metric \S+: down$/);
  t.match(summary?.message, /metric value: failed to get external metric q: unable to get/);
  t.end();
});
