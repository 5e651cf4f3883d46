import { DurationHistogram } from '../base/metrics/duration-histogram.ts';
import { Counts, histograms, metric, Series } from '../base/metrics/metrics-text.ts';

/** Counts a program's requests to API servers, with client-go's metric names. */
export class ClientMetrics {
  readonly #answers = new Counts();
  readonly #durations = new Series<DurationHistogram>();

  /** `code` is 0 if there was no response. Watches have no duration. */
  answered(host: string, method: string, code: number, tookMs?: number): void {
    this.#answers.add({ code: code === 0 ? '<error>' : String(code), host, method });
    if (tookMs === undefined) return;
    this.#durations.update({ host, verb: method }, (known) => known ?? new DurationHistogram()).observe(tookMs);
  }

  text(): string {
    const answers = this.#answers.samples;
    const durations = this.#durations.samples;
    return (
      metric(
        'rest_client_requests_total',
        'counter',
        'Requests to API servers, by status code, method and host.',
        answers,
      ) + histograms('rest_client_request_duration_seconds', 'How long requests to API servers took.', durations)
    );
  }
}
