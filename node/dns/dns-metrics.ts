/** Counts and times DNS responses, with CoreDNS' metric names. */
import { systemClock } from '../../base/clock.ts';
import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { Counts, histogram, metric } from '../../base/metrics/metrics-text.ts';
import type { AnswerQuery } from './dns-server.ts';

const codes: Readonly<Record<number, string>> = {
  0: 'NOERROR',
  1: 'FORMERR',
  2: 'SERVFAIL',
  3: 'NXDOMAIN',
  4: 'NOTIMP',
  5: 'REFUSED',
};

export class DnsMetrics {
  readonly #responses = new Counts();
  readonly #duration = new DurationHistogram(Array.from({ length: 16 }, (_, i) => 0.00025 * 2 ** i));

  counted(answer: AnswerQuery): AnswerQuery {
    return (query) => {
      const beginMs = systemClock.monotonicMs();
      const note = (found: Buffer): Buffer => {
        const code = found.readUInt8(3) & 15;
        this.#responses.add({ rcode: codes[code] ?? String(code) });
        this.#duration.observe(systemClock.monotonicMs() - beginMs);
        return found;
      };
      const found = answer(query);
      return Buffer.isBuffer(found) ? note(found) : found.then(note);
    };
  }

  text(): string {
    return (
      metric('coredns_dns_responses_total', 'counter', 'Counter of response status codes.', this.#responses.samples) +
      histogram(
        'coredns_dns_request_duration_seconds',
        'Histogram of the time (in seconds) each request took.',
        this.#duration,
      )
    );
  }
}
