import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import type { Done } from '../load/activity.ts';
import { availabilityOf, outagesByFault, throughputOf, tooLong } from './availability.ts';
import { htmlReport } from './html-report.ts';
import { sampleCalls, sampleFaults, sampleResult } from './testing/sample-result.ts';
import { textReport } from './text-report.ts';
import { timelineSvg } from './timeline-svg.ts';

const golden = fileURLToPath(new URL('testing/sample-timeline.svg', import.meta.url));

void t.test('timelineSvg output equals testing/sample-timeline.svg (KUORUM_REWRITE=1 updates the file)', (t) => {
  const svg = `${timelineSvg(sampleResult)}\n`;
  if (process.env['KUORUM_REWRITE'] || !existsSync(golden)) writeFileSync(golden, svg);
  t.equal(svg, readFileSync(golden, 'utf8'));
  t.end();
});

void t.test('timelineSvg escapes untrusted strings', (t) => {
  t.match(timelineSvg(sampleResult), 'something &lt;odd&gt;');
  t.notMatch(timelineSvg(sampleResult), '<odd>');
  t.end();
});

void t.test('availabilityOf counts the time from the first failed call to the last', (t) => {
  const { outages, longestMs, available, calls, answered } = availabilityOf(sampleCalls, 10_000);
  t.strictSame(outages, [{ fromMs: 3000, toMs: 4150 }]);
  t.strictSame([longestMs, available, calls, answered], [1150, 0.885, 100, 88]);
  t.end();
});

void t.test('tooLong reports an outage of more than a minute', (t) => {
  // reads succeed all the time, which does not end an outage
  const done = Array.from({ length: 132 }, (_, s) => ({
    startMs: s * 1000,
    endMs: s * 1000,
    ok: s % 2 === 1 || s < 2 || s > 70,
    write: s % 2 === 0,
  }));
  t.strictSame(tooLong('etcd', availabilityOf(done, 132_000)), [
    'no write to the etcd API was acknowledged from 2.0 s to 70.0 s',
  ]);
  t.end();
});

void t.test('the time before the first fault is not an outage', (t) => {
  const late = sampleCalls.filter(({ startMs }) => startMs >= 4200);
  t.hasStrict(availabilityOf(late, 10_000, 4200), { available: 1, longestMs: 50 });
  t.strictSame(outagesByFault([{ ...sampleFaults[0]!, fromMs: 4000 }], late, 10_000)[0]?.longestMs, 50);
  t.end();
});

void t.test('the reports give no availability if the clients tried no write', (t) => {
  const idle = { ...sampleResult, etcd: { ...sampleResult.etcd, ...availabilityOf([], 5000) } };
  t.match(textReport(idle), /etcd API .*too few writes to measure outages/);
  t.match(htmlReport(idle), /not measured/);
  t.end();
});

void t.test('at any period, an outage lies within the real one and covers all calls that met it', (t) => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = seededRandom(seed);
    const periodMs = 25 * 2 ** random.below(12);
    const downMs = random.below(20_000);
    const upMs = downMs + random.below(2) * random.below(10_000);
    const hangs = random.below(2) === 0;
    const done: Done[] = [];
    for (let clients = 1 + random.below(5); clients > 0; clients--) {
      for (let startMs = 0; startMs < 40_000; startMs = done.at(-1)!.endMs + random.below(2 * periodMs)) {
        const isDown = startMs >= downMs && startMs < upMs;
        const endMs = (isDown && hangs ? upMs : startMs) + 1;
        done.push({ startMs, endMs, ok: hangs || !isDown, write: random.below(2) === 0 });
      }
    }
    const met = done.filter(({ startMs }) => startMs >= downMs && startMs < upMs);
    const metMs = Math.max(...met.map(({ endMs }) => endMs)) - Math.min(...met.map(({ startMs }) => startMs));
    const { outages, available, longestMs } = availabilityOf(done, 40_000);
    const outMs = outages.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    const isRight = longestMs >= metMs - 5 && outMs <= upMs - downMs + 5 && available === 1 - outMs / 40_000;
    t.ok(isRight, `seed ${seed}`);
  }
  t.end();
});

void t.test('outagesByFault returns the longest outage during or shortly after each fault', (t) => {
  t.strictSame(outagesByFault(sampleFaults, sampleCalls, 10_000), [
    { fault: 'kill', count: 1, leaderHits: 1, medianMs: 1150, longestMs: 1150 },
    { fault: 'mute', count: 1, leaderHits: 0, medianMs: 50, longestMs: 50 },
  ]);
  t.end();
});

void t.test('outagesByFault counts an outage once, even if a second fault begins during it', (t) => {
  const kill = sampleFaults[0]!;
  const second = { ...kill, fault: 'pause', fromMs: kill.fromMs + 1000 } as const;
  const lengths = outagesByFault([kill, second], sampleCalls, 10_000).map(({ fault, longestMs }) => [fault, longestMs]);
  t.strictSame(lengths, [
    ['kill', 1150],
    ['pause', 50],
  ]);
  t.end();
});

void t.test('throughputOf returns calls per second, and merges a partial last bucket into the previous one', (t) => {
  t.strictSame(throughputOf(sampleCalls, 600).rates, [8, 11]);
  t.end();
});

void t.test('textReport and htmlReport list the violations, or report that there are none', (t) => {
  t.match(textReport(sampleResult), /No violations/);
  t.match(htmlReport(sampleResult), /No violations/);
  const bad = { ...sampleResult, violations: [{ checker: 'Durable', text: 'write <1> is gone', operations: [1] }] };
  t.match(htmlReport(bad), />1 violation</);
  t.match(textReport(bad), /1 VIOLATION:\n {2}- Durable: write <1> is gone/);
  t.match(htmlReport(bad), /Durable<\/h3><pre>write &lt;1&gt; is gone/);
  t.end();
});
