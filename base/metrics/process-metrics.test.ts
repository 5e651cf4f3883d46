import t from 'tap';
import { sleep } from '../clock.ts';
import { processMetrics } from './process-metrics.ts';

void t.test('the start time of the process never changes', async (t) => {
  const read = () => /^process_start_time_seconds (.+)/m.exec(processMetrics())?.[1];
  const first = read();
  await sleep(5);
  t.equal(read(), first);
  t.ok(Math.abs(Number(first) - performance.timeOrigin / 1000) < 60);
});
