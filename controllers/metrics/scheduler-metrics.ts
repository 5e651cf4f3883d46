import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { histogram, histograms, metric } from '../../base/metrics/metrics-text.ts';

export type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

/** Metrics of the scheduler's decisions, with the same names as in kube-scheduler. */
export class SchedulerMetrics {
  readonly #attempts: { profile: string; result: AttemptResult; of: DurationHistogram }[] = [];
  readonly #algorithm = new DurationHistogram();
  readonly #untilScheduled = new DurationHistogram();

  /** Records an attempt. `profile` is the pod's `schedulerName`. `waitedMs` is the pod's age; pass it on success. */
  decided(profile: string, result: AttemptResult, tookMs: number, waitedMs?: number): void {
    let attempts = this.#attempts.find((each) => each.profile === profile && each.result === result);
    if (attempts === undefined) this.#attempts.push((attempts = { profile, result, of: new DurationHistogram() }));
    attempts.of.observe(tookMs);
    this.#algorithm.observe(tookMs);
    if (waitedMs !== undefined) this.#untilScheduled.observe(waitedMs);
  }

  text(): string {
    const attempts = this.#attempts.map(({ profile, result, of }) => ({ labels: { profile, result }, of }));
    return [
      metric(
        'scheduler_schedule_attempts_total',
        'counter',
        'Attempts to find a node for a pod, by their result.',
        attempts.map(({ labels, of }) => [labels, of.count] as const),
      ),
      histograms(
        'scheduler_scheduling_attempt_duration_seconds',
        'How long scheduling attempts took.',
        attempts.map(({ labels, of }) => [labels, of] as const),
      ),
      histogram('scheduler_scheduling_algorithm_duration_seconds', 'How long choosing a node took.', this.#algorithm),
      histogram(
        'scheduler_pod_scheduling_sli_duration_seconds',
        "The time from a pod's creation until it got a node.",
        this.#untilScheduled,
      ),
    ].join('');
  }
}
