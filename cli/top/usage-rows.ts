import { sumOf, type UsageHistory, type UsageSeries, type UsageValues } from '../../client/usage/usage-history.ts';

/** The resource usage of a node or a pod. Values are ordered oldest first; null where nothing was measured. */
export interface UsageRow {
  readonly namespace: string;
  readonly name: string;
  readonly cpuCores: UsageValues;
  readonly memoryBytes: UsageValues;
}

/** An entry of metrics.k8s.io, in cores and bytes. */
export interface CurrentUsage {
  readonly namespace: string;
  readonly name: string;
  readonly cpuCores: number;
  readonly memoryBytes: number;
}

export const lastOf = (values: UsageValues): number | undefined =>
  values.findLast((value) => value !== null) ?? undefined;

/** True if the node or pod still runs: it has a sample from the last minute or the last two sampling periods. */
const isPresent = ({ cpuCores }: UsageRow, periodSeconds: number): boolean =>
  cpuCores.slice(-Math.max(2, Math.ceil(60 / periodSeconds))).some((value) => value !== null);

function groups(series: readonly UsageSeries[], of: 'nodes' | 'pods'): UsageRow[] {
  const wanted = series.filter(({ pod }) => (pod === '') === (of === 'nodes'));
  const byKey = Map.groupBy(wanted, ({ node, namespace, pod }) => (of === 'nodes' ? node : `${namespace}/${pod}`));
  return [...byKey.values()].map((own) => ({
    namespace: own[0]?.namespace ?? '',
    name: (of === 'nodes' ? own[0]?.node : own[0]?.pod) ?? '',
    cpuCores: sumOf(own.map(({ cpuCores }) => cpuCores)),
    memoryBytes: sumOf(own.map(({ memoryBytes }) => memoryBytes)),
  }));
}

/**
 * Returns the running nodes or pods, highest CPU usage first. `present` supplies the current usage of those that have
 * no history.
 */
export function usageRows(
  { series, periodSeconds }: Pick<UsageHistory, 'series' | 'periodSeconds'>,
  present: readonly CurrentUsage[],
  of: 'nodes' | 'pods',
): UsageRow[] {
  const rows = groups(series, of).filter((row) => isPresent(row, periodSeconds));
  const known = new Set(rows.map(({ namespace, name }) => `${namespace}/${name}`));
  const others = present
    .filter(({ namespace, name }) => !known.has(`${namespace}/${name}`))
    .map((use) => ({ ...use, cpuCores: [use.cpuCores], memoryBytes: [use.memoryBytes] }));
  return [...rows, ...others].sort((a, b) => (lastOf(b.cpuCores) ?? 0) - (lastOf(a.cpuCores) ?? 0));
}

const bars = '▁▂▃▄▅▆▇█';

/**
 * Draws values on a scale from 0 to their maximum. Each character shows the maximum of its interval: `▁▁▃█▂`.
 * Intervals without values are spaces.
 */
export function sparkLine(values: UsageValues, width: number): string {
  const top = Math.max(...values.map((value) => value ?? 0));
  return Array.from({ length: width }, (_, i) => {
    const part = values.slice(Math.floor((i * values.length) / width), Math.floor(((i + 1) * values.length) / width));
    const measured = part.filter((value) => value !== null);
    if (measured.length === 0) return ' ';
    return bars[top === 0 ? 0 : Math.round((Math.max(...measured) / top) * (bars.length - 1))];
  }).join('');
}
