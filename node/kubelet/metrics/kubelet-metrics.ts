import type { Pod } from '../../../api/types/core-v1.ts';
import { histogram, histograms, metric } from '../../../base/metrics/metrics-text.ts';
import { processMetrics } from '../../../base/metrics/process-metrics.ts';
import { kubeletVersion } from '../node/node-object.ts';
import type { Summary, VolumeStats } from '../stats/summary-types.ts';
import type { KubeletActivity } from './activity.ts';

export interface KubeletMetricsInput {
  readonly nodeName: string;
  readonly activity: KubeletActivity;
  readonly pods: readonly Pod[];
  /** undefined if the runtime does not answer */
  readonly summary: Summary | undefined;
}

function operationsText({ operations }: KubeletActivity): string {
  const all = [...operations].map(([name, counts]) => ({ labels: { operation_type: name }, counts }));
  const counted = all.map(({ labels, counts }) => [labels, counts.durations.count] as const);
  const failed = all.filter(({ counts }) => counts.errors > 0);
  return [
    metric('kubelet_runtime_operations_total', 'counter', 'Calls of the container runtime.', counted),
    metric(
      'kubelet_runtime_operations_errors_total',
      'counter',
      'Calls of the container runtime that failed.',
      failed.map(({ labels, counts }) => [labels, counts.errors] as const),
    ),
    histograms(
      'kubelet_runtime_operations_duration_seconds',
      'How long calls of the container runtime took.',
      all.map(({ labels, counts }) => [labels, counts.durations] as const),
    ),
  ].join('');
}

const volumeColumns = [
  ['available_bytes', 'Free bytes of the volume', 'availableBytes'],
  ['capacity_bytes', 'Size of the volume', 'capacityBytes'],
  ['used_bytes', 'Used bytes of the volume', 'usedBytes'],
  ['inodes', 'Inodes of the volume', 'inodes'],
  ['inodes_free', 'Free inodes of the volume', 'inodesFree'],
  ['inodes_used', 'Used inodes of the volume', 'inodesUsed'],
] as const;

/** Returns the metrics of PVC-backed volumes. As in Kubernetes, other volumes have no metrics. */
function volumesText(volumes: readonly VolumeStats[]): string {
  // several pods may mount the same claim, but each series may occur only once
  const byClaim = new Map(volumes.map((volume) => [`${volume.pvcRef?.namespace}/${volume.pvcRef?.name}`, volume]));
  const claimed = [...byClaim.values()].flatMap((volume) =>
    volume.pvcRef
      ? [
          {
            labels: { namespace: volume.pvcRef.namespace, persistentvolumeclaim: volume.pvcRef.name },
            volume,
          },
        ]
      : [],
  );
  if (claimed.length === 0) return '';
  return volumeColumns
    .map(([name, help, field]) =>
      metric(
        `kubelet_volume_stats_${name}`,
        'gauge',
        help,
        claimed.map(({ labels, volume }) => [labels, volume[field] ?? 0] as const),
      ),
    )
    .join('');
}

/** Returns the answer to GET /metrics: the kubelet's own metrics, named as in Kubernetes. */
export function kubeletMetrics({ nodeName, activity, pods, summary }: KubeletMetricsInput): string {
  const [major = '', minor = ''] = kubeletVersion.replace('v', '').split('.');
  const running = summary?.pods ?? [];
  const containers = running.reduce((sum, pod) => sum + pod.containers.length, 0);
  return [
    metric('kubelet_node_name', 'gauge', "The node's name. The count is always 1.", [[{ node: nodeName }, 1]]),
    metric('kubelet_desired_pods', 'gauge', 'Pods that this node should run.', [[{ static: '' }, pods.length]]),
    metric('kubelet_running_pods', 'gauge', 'Pods whose sandbox runs.', [[{}, running.length]]),
    metric('kubelet_running_containers', 'gauge', 'Containers by their state.', [
      [{ container_state: 'running' }, containers],
    ]),
    metric('kubelet_evictions', 'counter', 'Evicted pods, by eviction signal.', activity.evictions.samples),
    metric(
      'kubelet_terminated_containers_total',
      'counter',
      'Containers that have ended.',
      activity.terminations.samples,
    ),
    operationsText(activity),
    histogram('kubelet_pleg_relist_duration_seconds', 'Duration of relisting all pods.', activity.relists),
    histogram('kubelet_pleg_relist_interval_seconds', 'Time between relists of all pods.', activity.relistIntervals),
    histograms('kubelet_pod_worker_duration_seconds', 'Duration of syncing a single pod.', [
      [{ operation_type: 'sync' }, activity.podSteps],
    ]),
    histogram('kubelet_pod_start_duration_seconds', 'Time from the arrival of a pod until it ran.', activity.podStarts),
    volumesText(running.flatMap(({ volume }) => volume ?? [])),
    metric('kubernetes_build_info', 'gauge', 'Always 1, with the version as labels.', [
      [{ git_version: kubeletVersion, major, minor, platform: `${process.platform}/${process.arch}` }, 1],
    ]),
    processMetrics(),
  ].join('');
}

/** GET /metrics/probes */
export const probeMetrics = ({ probes }: KubeletActivity): string =>
  metric(
    'prober_probe_total',
    'counter',
    'Cumulative number of a liveness, readiness or startup probe for a container by result.',
    [...probes.values()].flatMap((pod) => pod.samples),
  );
