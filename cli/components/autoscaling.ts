import { UserError } from '../../base/user-error.ts';
import type { AutoscalerSettings } from '../../controllers/manager/horizontal-pod-autoscaling/settings.ts';
import { time } from '../flags/flag-table.ts';
import type { Flag, FlagValues } from '../flags/flags.ts';

const prefix = 'horizontal-pod-autoscaler';
const concurrency = `concurrent-${prefix}-syncs`;

/** Flags of `horizontal-pod-autoscaler-controller`. */
export const autoscalingFlags: readonly Flag[] = [
  time(`${prefix}-sync-period`, '15s', 'time between syncs of each autoscaler'),
  time(
    `${prefix}-downscale-stabilization`,
    '5m0s',
    'do not scale below the highest replica count that was recommended within this window',
  ),
  {
    name: `${prefix}-tolerance`,
    type: 'float',
    fallback: '0.1',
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
  { name: concurrency, type: 'number', fallback: '5', text: 'number of autoscalers to handle at a time' },
];

export function autoscalingFrom(values: FlagValues): AutoscalerSettings {
  const of = (name: string): number => values.number(`${prefix}-${name}`);
  const syncPeriodMs = of('sync-period');
  const concurrentSyncs = values.number(concurrency);
  if (syncPeriodMs <= 0) throw new UserError(`--${prefix}-sync-period must be greater than 0`);
  if (concurrentSyncs < 1) throw new UserError(`--${concurrency} must be greater than 0, but got ${concurrentSyncs}`);
  return {
    syncPeriodMs,
    concurrentSyncs,
    downscaleStabilizationMs: of('downscale-stabilization'),
    tolerance: of('tolerance'),
    cpuInitializationMs: of('cpu-initialization-period'),
    initialReadinessMs: of('initial-readiness-delay'),
  };
}
