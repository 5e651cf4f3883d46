import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';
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

void t.test('availabilityOf counts the time without acknowledged writes', (t) => {
  const { outages, longestMs, available, calls, answered } = availabilityOf(sampleCalls, 10_000);
  t.strictSame(outages, [{ fromMs: 2950, toMs: 4250 }]);
  t.strictSame([longestMs, available, calls, answered], [1300, 0.87, 100, 88]);
  t.end();
});

void t.test('tooLong reports an outage of more than a minute', (t) => {
  const done = [1, 2, 70, 71, 131].map((s) => ({ startMs: s * 1000, endMs: s * 1000, ok: true, write: true }));
  t.strictSame(tooLong('etcd', availabilityOf(done, 132_000)), [
    'no write to the etcd API was acknowledged from 2.0 s to 70.0 s',
  ]);
  t.end();
});

void t.test('the time before the first fault is not an outage', (t) => {
  const late = sampleCalls.filter(({ startMs }) => startMs >= 4200);
  t.hasStrict(availabilityOf(late, 10_000, 4200), { available: 1, longestMs: 100 });
  t.strictSame(outagesByFault([{ ...sampleFaults[0]!, fromMs: 4000 }], late, 10_000)[0]?.longestMs, 250);
  t.end();
});

void t.test('availabilityOf reports an availability of 0 for a run without writes', (t) => {
  t.strictSame(availabilityOf([], 5000).available, 0);
  t.end();
});

void t.test('outagesByFault returns the longest outage during or shortly after each fault', (t) => {
  t.strictSame(outagesByFault(sampleFaults, sampleCalls, 10_000), [
    { fault: 'kill', count: 1, leaderHits: 1, medianMs: 1250, longestMs: 1250 },
    { fault: 'mute', count: 1, leaderHits: 0, medianMs: 100, longestMs: 100 },
  ]);
  t.end();
});

void t.test('outagesByFault counts an outage once, even if a second fault begins during it', (t) => {
  const kill = sampleFaults[0]!;
  const second = { ...kill, fault: 'pause', fromMs: kill.fromMs + 1000 } as const;
  const lengths = outagesByFault([kill, second], sampleCalls, 10_000).map(({ fault, longestMs }) => [fault, longestMs]);
  t.strictSame(lengths, [
    ['kill', 1250],
    ['pause', 100],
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
  t.match(textReport(bad), /1 VIOLATIONS:\n {2}- Durable: write <1> is gone/);
  t.match(htmlReport(bad), /Durable<\/h3><pre>write &lt;1&gt; is gone/);
  t.end();
});
