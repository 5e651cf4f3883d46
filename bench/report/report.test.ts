import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import type { BenchResult } from './bench-result.ts';
import { htmlReport } from './html-report.ts';
import { isTie, summarize } from './rounds.ts';
import { textReport } from './text-report.ts';

const side = { api: 'etcd', target: 'kuorum', replicas: 3 } as const;
const puts = { ...side, workload: 'puts', inFlight: 128, isCold: false };
const figures = { cpuUs: 91.5, p50Ms: 1.25, p99Ms: 8, latencyAtPerSecond: 2000 };
const roundsOf = (rates: readonly number[], isGeneratorLimit = false) =>
  summarize(rates.map((perSecond) => ({ ...figures, perSecond, generatorCpuUs: 1, isGeneratorLimit })));
const outcome = { outageMs: 31, acknowledged: 4000, failed: 2, lost: 0 };
const result: BenchResult = {
  command: 'kuorum bench',
  version: '1.0.0',
  startedAt: '2026-01-01T00:00:00Z',
  machine: '2 x <cpu>',
  durationMs: 1000,
  measurements: [
    { ...puts, ...roundsOf([15_600, 14_400, 15_000], true) },
    { ...puts, ...roundsOf([6000, 6000, 6000]), target: 'etcd' },
    { ...puts, workload: 'gets', error: '<b>refused</b>' },
  ],
  failovers: [
    { ...side, ...outcome, perSecond: 1000, killedAtMs: 200, bucketMs: 100, rates: [1000, 990, 0, 500, 1500] },
  ],
  notes: ['The machine is busy.'],
  warnings: ['The machine is busy.'],
  leftovers: [],
};

void t.test('the text report shows figures, ratios, the failover dip, and what the ≥ mark means', (t) => {
  const lines = textReport(result)
    .split('\n')
    .map((line) => line.replaceAll(/ +/g, ' '));
  const missing = [
    'warm puts, 128 in flight ≥ 15,000 ±4% 91.5 ±0% 1.25 ±0% 8 ±0% 2,000',
    'warm gets, 128 in flight failed - - - -',
    'warm puts, 128 in flight ≥ 15,000 ±4% 6,000 ±0% 2.50 kuorum, 3',
    'warm puts, 128 in flight 8 ±0% 8 ±0% tie tie',
    '██_▅█ acknowledged puts in each 100 ms (_ none, █ all)',
    'Writes resumed after 31 ms. Of 4,000 acknowledged puts none is lost; 2 other puts failed.',
  ].filter((line) => !lines.includes(line));
  t.strictSame(missing, []);
  t.strictSame(lines.slice(0, 4), [
    '! Failed: gets, 128 in flight (kuorum, 3 replicas): <b>refused</b>',
    '! The machine is busy.',
    '! ≥ marks a rate limited by the load generator, which was busy all the time. The servers may be faster.',
    '',
  ]);
  t.end();
});

void t.test('the HTML report has four charts, and escapes strings that come from servers', (t) => {
  const page = htmlReport(result);
  t.equal(page.match(/<svg /g)?.length, 4);
  t.match(page, /The machine is busy[^]*<svg /);
  t.notMatch(page, /<b>|<cpu>|NaN|undefined/);
  t.end();
});

void t.test('the HTML report marks a failover as bad if writes did not resume', (t) => {
  const failovers = result.failovers.map((one) => ({ ...one, outageMs: undefined }));
  t.match(htmlReport({ ...result, failovers }), '<p class="bad">Writes did not resume');
  t.match(htmlReport(result), '<p class="good">Writes resumed');
  t.end();
});

void t.test('noise alone rarely produces a winner, and a large difference always does', (t) => {
  const random = seededRandom(1);
  const noisy = (rate: number) => roundsOf([0, 1, 2].map(() => rate * (0.85 + random.below(300) / 1000)));
  const winners = (rate: number): number =>
    Array.from({ length: 1000 }, () => isTie(noisy(1000), noisy(rate), 'perSecond')).filter((tie) => !tie).length;
  t.ok(winners(1000) < 50);
  t.equal(winners(3000), 1000);
  t.equal(isTie(roundsOf([10]), roundsOf([20]), 'perSecond'), true, 'a tie if there was only one round');
  t.equal(
    isTie(roundsOf([10, 10, 10], true), roundsOf([20, 20, 20]), 'perSecond'),
    true,
    'a tie if the load generator was the bottleneck of the slower side',
  );
  t.end();
});
