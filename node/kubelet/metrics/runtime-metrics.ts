import { metric, type Labels } from '../../../base/metrics/metrics-text.ts';
import type { CriClient } from '../../cri/client.ts';
import type { Metric } from '../../cri/stats-types.ts';

const gaugeType = 1;

/** Returns the metric names that `text` declares. `text` is in the Prometheus exposition format. */
export const namesIn = (text: string): ReadonlySet<string> =>
  new Set([...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name));

/**
 * Returns the runtime's cAdvisor metrics that are not in `known`: disk I/O, throttling, caches, dropped packets.
 * The result is empty if the runtime has no such metrics.
 */
export async function runtimeMetrics(cri: Pick<CriClient, 'call'>, known: ReadonlySet<string>): Promise<string> {
  const none = { descriptors: [], podMetrics: [] };
  const { descriptors } = await cri.call('ListMetricDescriptors', {}).catch(() => none);
  const { podMetrics } = await cri.call('ListPodSandboxMetrics', {}).catch(() => none);
  const byName = new Map<string, Metric[]>();
  for (const { metrics, containerMetrics } of podMetrics) {
    for (const each of [...metrics, ...containerMetrics.flatMap((container) => container.metrics)]) {
      if (!known.has(each.name)) byName.getOrInsert(each.name, []).push(each);
    }
  }
  return descriptors
    .map(({ name, help, labelKeys }) => {
      const samples = byName.get(name) ?? [];
      if (samples.length === 0) return '';
      const labelsOf = ({ labelValues }: Metric): Labels =>
        Object.fromEntries(labelKeys.map((key, i) => [key, labelValues[i] ?? '']));
      const kind = samples[0]?.metricType === gaugeType ? 'gauge' : 'counter';
      return metric(
        name,
        kind,
        help,
        samples.map((sample) => [labelsOf(sample), sample.value.value] as const),
      );
    })
    .join('');
}
