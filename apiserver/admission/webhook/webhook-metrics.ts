/** Metrics of webhook calls. They have the same names as in kube-apiserver. */
import { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import { Counts, histograms, metric, Series } from '../../../base/metrics/metrics-text.ts';

const durationBounds = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25];
/** Caps the HTTP status code at 600, so that a webhook cannot create unlimited series with invalid codes. */
const codeLabel = (code: number): string => String(Math.min(code, 600));

export interface WebhookCall {
  readonly name: string;
  readonly type: string;
  readonly operation: string;
  readonly code: number;
  readonly rejected: boolean;
}

export class WebhookMetrics {
  readonly #duration = new Series<DurationHistogram>();
  readonly #total = new Counts();
  readonly #rejections = new Counts();
  readonly #failOpen = new Counts();

  called({ name, type, operation, code, rejected }: WebhookCall, seconds: number): void {
    const labels = { name, type, operation, rejected: String(rejected) };
    this.#duration.update(labels, (known) => known ?? new DurationHistogram(durationBounds)).add(seconds);
    this.#total.add({ name, type, operation, code: codeLabel(code), rejected: String(rejected) });
  }

  rejected({ name, type, operation }: Omit<WebhookCall, 'code' | 'rejected'>, errorType: string, code: number): void {
    this.#rejections.add({ name, type, operation, error_type: errorType, rejection_code: codeLabel(code) });
  }

  failedOpen(name: string, type: string): void {
    this.#failOpen.add({ name, type });
  }

  text(): string {
    return [
      histograms(
        'apiserver_admission_webhook_admission_duration_seconds',
        'Admission webhook latency histogram in seconds, identified by name and broken out for each operation and API resource and type (validate or admit).',
        this.#duration.samples,
      ),
      metric(
        'apiserver_admission_webhook_request_total',
        'counter',
        'Admission webhook request total, identified by name and broken out for each admission type (validating or mutating) and operation.',
        this.#total.samples,
      ),
      metric(
        'apiserver_admission_webhook_rejection_count',
        'counter',
        'Admission webhook rejection count, identified by name and broken out for each admission type (validating or admit) and operation.',
        this.#rejections.samples,
      ),
      metric(
        'apiserver_admission_webhook_fail_open_count',
        'counter',
        'Admission webhook fail open count, identified by name and broken out for each admission type (validating or mutating).',
        this.#failOpen.samples,
      ),
    ].join('');
  }
}
