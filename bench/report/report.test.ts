import t from 'tap';
import type { BenchResult } from './bench-result.ts';
import { htmlReport } from './html-report.ts';
import { textReport } from './text-report.ts';

const side = { api: 'etcd', target: 'kuorum', replicas: 3 } as const;
const puts = { ...side, workload: 'puts', inFlight: 128, isCold: false };
const figures = { cpuUs: 91.5, p50Ms: 1.25, p99Ms: 8, latencyAtPerSecond: 2000 };
const outcome = { outageMs: 31, acknowledged: 4000, failed: 2, lost: 0 };
const result: BenchResult = {
  command: 'kuorum bench',
  version: '1.0.0',
  startedAt: '2026-01-01T00:00:00Z',
  machine: '2 x <cpu>',
  durationMs: 1000,
  measurements: [
    { ...puts, ...figures, perSecond: 15_000, isGeneratorLimit: true },
    { ...puts, ...figures, target: 'etcd', perSecond: 6000 },
    { ...puts, workload: 'gets', error: '<b>refused</b>' },
  ],
  failovers: [
    { ...side, ...outcome, perSecond: 1000, killedAtMs: 200, bucketMs: 100, rates: [1000, 990, 0, 500, 1500] },
  ],
  notes: [],
};

void t.test('the text has the figures, the ratio, the dip, and the reasons for marks', (t) => {
  const lines = textReport(result)
    .split('\n')
    .map((line) => line.replaceAll(/ +/g, ' '));
  const missing = [
    'warm puts, 128 in flight ≥ 15,000 91.5 1.25 8 2,000',
    'warm gets, 128 in flight failed - - - -',
    'warm puts, 128 in flight ≥ 15,000 6,000 2.50',
    '██_▅█ acknowledged puts in each 100 ms (_ none, █ all)',
    'Writes resumed after 31 ms. Of 4,000 acknowledged puts none is lost; 2 other puts failed.',
    '≥: the generator was the limit, because it was busy all the time. The servers may be faster.',
    'Failed: gets, 128 in flight (kuorum, 3 replicas): <b>refused</b>',
  ].filter((line) => !lines.includes(line));
  t.strictSame(missing, []);
  t.end();
});

void t.test('the page has four charts, and texts of servers stay text', (t) => {
  const page = htmlReport(result);
  t.equal(page.match(/<svg /g)?.length, 4);
  t.notMatch(page, /<b>|<cpu>|NaN|undefined/);
  t.end();
});
