/** Counts queries and their answers, under CoreDNS' names. */
import { Counter, Histogram, Registry } from 'prom-client';
import { systemClock } from '../../base/clock.ts';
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
  readonly #registry = new Registry();
  readonly #responses: Counter<'rcode'>;
  readonly #duration: Histogram;

  constructor() {
    const registers = [this.#registry];
    this.#responses = new Counter({
      name: 'coredns_dns_responses_total',
      help: 'Counter of response status codes.',
      labelNames: ['rcode'],
      registers,
    });
    this.#duration = new Histogram({
      name: 'coredns_dns_request_duration_seconds',
      help: 'Histogram of the time (in seconds) each request took.',
      buckets: Array.from({ length: 16 }, (_, i) => 0.00025 * 2 ** i),
      registers,
    });
  }

  counted(answer: AnswerQuery): AnswerQuery {
    return (query) => {
      const beginMs = systemClock.monotonicMs();
      const note = (found: Buffer): Buffer => {
        const code = found.readUInt8(3) & 15;
        this.#responses.inc({ rcode: codes[code] ?? String(code) });
        this.#duration.observe((systemClock.monotonicMs() - beginMs) / 1000);
        return found;
      };
      const found = answer(query);
      return Buffer.isBuffer(found) ? note(found) : found.then(note);
    };
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
