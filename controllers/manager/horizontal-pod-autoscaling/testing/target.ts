/** Pods and samples for tests of the horizontal autoscaler. */
import type { HorizontalPodAutoscaler, MetricSpec } from '../../../../api/types/autoscaling-v2.ts';
import type { Pod } from '../../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../../base/time/rfc3339.ts';
import type { FetchedMetric } from '../fetched-metric.ts';
import { newHistory, type History } from '../history.ts';
import type { AutoscalerView } from '../plan.ts';
import type { Sample } from '../pod-groups.ts';
import { autoscalerDefaults } from '../settings.ts';

export const nowMs = Date.parse('2026-01-02T03:04:05Z');

export interface PodState {
  /** CPU usage in millicores; absent if the pod has no metrics */
  readonly use?: number;
  /** CPU request in millicores; null if the container has no request */
  readonly request?: number | null;
  readonly phase?: string;
  readonly isReady?: boolean;
  readonly isDeleted?: boolean;
  /** default: an hour ago */
  readonly startedSecondsAgo?: number;
  /** the last change of readiness; default: a second after the start */
  readonly changedSecondsAgo?: number;
  /** if set, the pod gets a sidecar (a restartable init container) with this CPU request in millicores */
  readonly sidecarRequest?: number;
}

const requests = (milli: number | null) => (milli === null ? {} : { resources: { requests: { cpu: `${milli}m` } } });

/** Times such as `startedSecondsAgo` are relative to `atMs`. */
export function podOf(state: PodState, index: number, atMs = nowMs): Pod {
  const { request = 100, phase = 'Running', isReady = true, isDeleted, startedSecondsAgo = 3600 } = state;
  const { changedSecondsAgo = startedSecondsAgo - 1, sidecarRequest } = state;
  const before = (seconds: number): string => rfc3339(atMs - seconds * 1000);
  const sidecar = sidecarRequest !== undefined && {
    initContainers: [{ name: 'sidecar', restartPolicy: 'Always', ...requests(sidecarRequest) }],
  };
  return {
    metadata: { name: `p${index}`, labels: { app: 'web' }, ...(isDeleted && { deletionTimestamp: before(1) }) },
    spec: { containers: [{ name: 'c', ...requests(request) }], ...sidecar },
    status: {
      phase,
      ...(phase !== 'Pending' && { startTime: before(startedSecondsAgo) }),
      conditions: [
        { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: before(changedSecondsAgo) },
      ],
    },
  };
}

export const samplesOf = (pods: readonly PodState[]): ReadonlyMap<string, Sample> =>
  new Map(
    pods.flatMap(({ use }, i): [string, Sample][] =>
      use === undefined ? [] : [[`p${i}`, { value: BigInt(use), atMs: nowMs, windowMs: 15_000 }]],
    ),
  );

export const cpuShare = (averageUtilization: number): MetricSpec => ({
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
});

export interface Situation {
  readonly pods?: readonly PodState[];
  /** the scale target's spec.replicas; default: the number of pods */
  readonly wanted?: number;
  readonly present?: number;
  readonly spec?: Partial<NonNullable<HorizontalPodAutoscaler['spec']>>;
  readonly status?: HorizontalPodAutoscaler['status'];
  /** the fetched values of each metric, in the order of spec.metrics; default: the pods' `use` values */
  readonly fetched?: readonly FetchedMetric[];
  readonly history?: History;
  /** the current time, in seconds after `nowMs` */
  readonly later?: number;
}

/** Everything that the planner sees. By default, the autoscaler targets 50% CPU utilization, with 1 to 10 replicas. */
export function viewOf(situation: Situation): AutoscalerView {
  const { pods = [], wanted = pods.length, present = wanted, status, fetched = [], later = 0 } = situation;
  const metrics = situation.spec?.metrics ?? [cpuShare(50)];
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
  return {
    autoscaler: {
      metadata: { name: 'web', namespace: 'default' },
      spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 10, ...situation.spec, metrics },
      ...(status && { status }),
    },
    scale: { spec: { replicas: wanted }, status: { replicas: present, selector: 'app=web' } },
    pods: pods.map((pod, i) => podOf(pod, i)),
    metrics: new Map(metrics.map((spec, i) => [spec, fetched[i] ?? { samples: samplesOf(pods) }])),
    history: situation.history ?? newHistory(wanted, 0),
    settings: autoscalerDefaults,
    nowMs: nowMs + later * 1000,
    elapsedMs: later * 1000,
  };
}
