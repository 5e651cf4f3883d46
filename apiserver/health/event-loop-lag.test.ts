import t from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import { eventLoopMetrics } from './event-loop-lag.ts';

void t.test('the event loop gauges report a stall since the previous scrape', async (t) => {
  const metrics = eventLoopMetrics();
  t.notMatch(metrics(), /NaN/, 'no gauge is NaN before the first measurement');
  const compute = (ms: number): void => {
    const untilMs = systemClock.monotonicMs() + ms;
    while (systemClock.monotonicMs() < untilMs);
  };
  // stay busy until the first sample, which may take 2 s
  for (let i = 0; i < 45; i++) {
    compute(30);
    await sleep(20);
  }
  metrics();
  compute(450);
  await sleep(10);
  const max = Number(/^nodejs_eventloop_lag_max_seconds (.*)/m.exec(metrics())?.[1]);
  t.ok(max >= 0.2, `${max} s`);
});
