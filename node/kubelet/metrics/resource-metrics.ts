import { timeMsOf } from '../../../api/meta/time.ts';
import { metric, type Labels } from '../../../base/metrics/metrics-text.ts';
import type { Summary } from '../stats/summary-types.ts';

type Sample = readonly [labels: Labels, value: number, measuredMs?: number];
type Measured = { readonly time: string } | undefined;

const nanosecondsPerSecond = 1e9;

/** Returns no sample for an unmeasured value. */
const sampleOf = (labels: Labels, source: Measured, value: number | undefined): Sample[] =>
  source === undefined || value === undefined ? [] : [[labels, value, timeMsOf(source.time)]];
const seconds = (nanoseconds: number | undefined): number | undefined =>
  nanoseconds === undefined ? undefined : nanoseconds / nanosecondsPerSecond;

interface Series {
  readonly labels: Labels;
  readonly startTime: string;
  readonly stats: Pick<Summary['node'], 'cpu' | 'memory' | 'swap'>;
}

const cpuOf = ({ labels, stats: { cpu } }: Series): Sample[] =>
  sampleOf(labels, cpu, seconds(cpu?.usageCoreNanoSeconds));
const memoryOf = ({ labels, stats: { memory } }: Series): Sample[] => sampleOf(labels, memory, memory?.workingSetBytes);
const swapOf = ({ labels, stats: { swap } }: Series): Sample[] => sampleOf(labels, swap, swap?.swapUsageBytes);

/**
 * Returns the answer to GET /metrics/resource for metrics-server. `summary` is undefined if the usage could not be
 * read.
 */
export function resourceMetrics(summary: Summary | undefined): string {
  const error: Sample[] = [[{}, summary === undefined ? 1 : 0]];
  const errorHelp = '1 if there was an error while getting container metrics, 0 otherwise';
  const errors =
    metric('resource_scrape_error', 'gauge', errorHelp, error) + metric('scrape_error', 'gauge', errorHelp, error);
  if (summary === undefined) return errors;
  const { node, pods } = summary;
  const nodes: Series[] = [{ labels: {}, startTime: node.startTime, stats: node }];
  const podSeries = pods.map((pod): Series => {
    const { name, namespace } = pod.podRef;
    return { labels: { namespace, pod: name }, startTime: pod.startTime, stats: pod };
  });
  const containers = pods.flatMap(({ podRef, containers: all }) =>
    all.map((container): Series => {
      const labels = { container: container.name, namespace: podRef.namespace, pod: podRef.name };
      return { labels, startTime: container.startTime, stats: container };
    }),
  );
  const starts = containers.map(({ labels, startTime }): Sample => [labels, timeMsOf(startTime) / 1000]);
  const cpu = 'Cumulative CPU time in core-seconds';
  const memory = 'Working set in bytes';
  const swap = 'Swap in bytes';
  return [
    metric('container_cpu_usage_seconds_total', 'counter', cpu, containers.flatMap(cpuOf)),
    metric('container_memory_working_set_bytes', 'gauge', memory, containers.flatMap(memoryOf)),
    metric('container_start_time_seconds', 'gauge', 'Container start time in Unix seconds', starts),
    metric('container_swap_usage_bytes', 'gauge', swap, containers.flatMap(swapOf)),
    metric('node_cpu_usage_seconds_total', 'counter', cpu, nodes.flatMap(cpuOf)),
    metric('node_memory_working_set_bytes', 'gauge', memory, nodes.flatMap(memoryOf)),
    metric('node_swap_usage_bytes', 'gauge', swap, nodes.flatMap(swapOf)),
    metric('pod_cpu_usage_seconds_total', 'counter', cpu, podSeries.flatMap(cpuOf)),
    metric('pod_memory_working_set_bytes', 'gauge', memory, podSeries.flatMap(memoryOf)),
    metric('pod_swap_usage_bytes', 'gauge', swap, podSeries.flatMap(swapOf)),
    errors,
  ].join('');
}
