import type { AutoscalerSettings } from '../../controllers/manager/horizontal-pod-autoscaling/settings.ts';
import { count, time } from '../flags/flag-table.ts';
import type { Flag, FlagValues } from '../flags/flags.ts';

const prefix = 'horizontal-pod-autoscaler';
const concurrency = `concurrent-${prefix}-syncs`;

/** Flags of `horizontal-pod-autoscaler-controller`. */
export const autoscalingFlags: readonly Flag[] = [
  time(`${prefix}-sync-period`, '15s', 'time between syncs of each autoscaler', 1),
  time(
    `${prefix}-downscale-stabilization`,
    '5m0s',
    'do not scale below the highest replica count that was recommended within this window',
  ),
  {
    name: `${prefix}-tolerance`,
    type: 'float',
    fallback: '0.1',
    atLeast: 0,
    text: 'do not scale while the ratio of usage to target is this close to 1',
  },
  time(
    `${prefix}-cpu-initialization-period`,
    '5m0s',
    'for this long after a pod starts, ignore its CPU usage while it is not ready',
  ),
  time(
    `${prefix}-initial-readiness-delay`,
    '30s',
    'a pod that became unready within this time after its start counts as never ready',
  ),
  count(concurrency, 5, 'number of autoscalers to handle at a time', 1),
];

export function autoscalingFrom(values: FlagValues): AutoscalerSettings {
  const of = (name: string): number => values.number(`${prefix}-${name}`);
  return {
    syncPeriodMs: of('sync-period'),
    concurrentSyncs: values.number(concurrency),
    downscaleStabilizationMs: of('downscale-stabilization'),
    tolerance: of('tolerance'),
    cpuInitializationMs: of('cpu-initialization-period'),
    initialReadinessMs: of('initial-readiness-delay'),
  };
}
