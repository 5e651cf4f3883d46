import type { Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import type { AttemptResult, SchedulerMetrics } from '../metrics/scheduler-metrics.ts';
import { profileNameOf } from './profile.ts';

/** Records a scheduling attempt's result and duration in the metrics, and the pod's age if it was scheduled. */
export function noteDecision(
  { metrics, clock }: { readonly metrics?: SchedulerMetrics | undefined; readonly clock: Clock },
  pod: Pod,
  result: AttemptResult,
  tookMs: number,
): void {
  const ageMs = clock.nowMs() - Date.parse(pod.metadata?.creationTimestamp ?? '');
  metrics?.decided(profileNameOf(pod), result, tookMs, result === 'scheduled' ? Math.max(0, ageMs || 0) : undefined);
}
