import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { usageRanges } from '../../../api/pods/usage-ranges.ts';
import { silentLog } from '../../../base/log.ts';
import { systemClock } from '../../../base/clock.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import type { Summary } from '../stats/summary-types.ts';
import { seriesMax, UsageHistory } from './usage-history.ts';
import { UsageRing } from './usage-ring.ts';

void t.test('UsageRing keeps one value for each period, and NaN for periods without a value', (t) => {
  const ring = new UsageRing({ periodMs: 10, slots: 4 });
  t.strictSame(ring.read(5), [NaN, NaN, NaN, NaN]);
  ring.set(21, 1);
  ring.set(29, 2);
  ring.set(45, 3);
  t.strictSame(ring.read(49), [NaN, 2, NaN, 3]);
  t.strictSame(ring.read(75), [3, NaN, NaN, NaN]);
  ring.set(32, 9);
  t.strictSame(ring.read(49), [NaN, 2, 9, NaN], 'setting the clock back drops the later values');
  ring.set(1000, 4);
  t.strictSame(ring.read(1000), [NaN, NaN, NaN, 4]);
  t.end();
});

interface Report {
  readonly periodSeconds: number;
  readonly series: {
    readonly pod: string;
    readonly cpuCores: (number | null)[];
    readonly memoryBytes: (number | null)[];
  }[];
}

const summary = (cpuSeconds: number, pods: readonly string[]): Summary => {
  const time = '2026-01-02T03:04:05Z';
  const stats = {
    startTime: time,
    cpu: { time, usageCoreNanoSeconds: cpuSeconds * 1e9 },
    memory: { time, workingSetBytes: 1000 },
  };
  const containers = [{ name: 'app', ...stats }];
  return {
    node: { nodeName: 'n', ...stats },
    pods: pods.map((name) => ({ podRef: { name, namespace: 'shop', uid: name }, ...stats, containers })),
  };
};

void t.test('UsageHistory computes rates and five-minute averages, and survives a restart', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-history-'));
  t.teardown(() => rm(dir, { recursive: true }));
  let nowMs = Date.parse('2026-01-02T03:00:00Z');
  const clock = { ...systemClock, nowMs: () => nowMs, every: () => () => {} };
  const options = { clock, log: silentLog, path: join(dir, 'history'), read: () => Promise.reject(new Error('no')) };
  const history = new UsageHistory(options);
  for (const seconds of [10, 13, 22, 4, 10]) {
    history.add(summary(seconds, ['web']));
    nowMs += usageRanges.hour.periodMs;
  }
  nowMs -= usageRanges.hour.periodMs;
  const [node, web] = (history.report({ range: 'hour' }) as Report).series;
  t.strictSame(
    web?.cpuCores.slice(-5),
    [null, 0.2, 0.6, null, 0.4],
    'the first sample after a container’s restart has no CPU rate',
  );
  t.strictSame(node?.memoryBytes.slice(-2), [null, 1000]);
  t.strictSame((history.report({ range: 'day', namespace: 'shop' }) as Report).series[0]?.cpuCores.slice(-2), [
    null,
    0.4,
  ]);
  await history.stop();

  const next = new UsageHistory(options);
  next.start();
  await next.stop();
  t.strictSame(next.report({ range: 'hour' }), history.report({ range: 'hour' }));
  await writeFile(options.path, 'damaged');
  const fresh = new UsageHistory(options);
  fresh.start();
  await fresh.stop();
  t.strictSame((fresh.report({ range: 'hour' }) as Report).series, []);
});

void t.test('UsageHistory has a fixed size: it drops the containers that have been gone the longest', (t) => {
  let nowMs = 0;
  const clock = { ...systemClock, nowMs: () => nowMs };
  const history = new UsageHistory({ clock, log: silentLog, path: '', read: () => Promise.reject(new Error('no')) });
  history.add(summary(1, ['old']));
  nowMs += 1000;
  history.add(
    summary(
      1,
      Array.from({ length: seriesMax - 1 }, (_, i) => `new-${i}`),
    ),
  );
  const { series } = history.report({ range: 'hour' }) as Report;
  t.equal(series.length, seriesMax);
  t.notOk(series.some(({ pod }) => pod === 'old'));
  t.end();
});

void t.test('UsageHistory begins one read of a runtime that hangs, and stops without it', async (t) => {
  const clock = new TestClock();
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const { promise: hung, resolve: answer } = Promise.withResolvers<Summary>();
  let reads = 0;
  const read = () => (reads++, begin(), hung);
  const history = new UsageHistory({ clock, log: silentLog, path: join(t.testdir(), 'history'), read });
  history.start();
  clock.advance(3_600_000);
  await begun;
  await history.stop();
  answer(summary(1, []));
  await sleep(0);
  t.equal(reads, 1);
});
