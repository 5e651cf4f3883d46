import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { newRecord } from '../plan/pod-record.ts';
import { StatusReporter } from './status-reporter.ts';

const pod = { metadata: { name: 'p', namespace: 'default', uid: 'u' }, status: {} };

void t.test('a report waits 3 s at most, never overlaps another write, and a late end is announced', async (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const random = seededRandom(seed);
    const clock = new TestClock();
    const counts = { writing: 0, overlaps: 0, late: 0, announced: 0, wrong: 0 };
    let last: unknown;
    const patch = () =>
      new Promise((resolve, reject) => {
        counts.overlaps += counts.writing++;
        const delayMs = [0, 2000, 4000, 60_000][random.below(4)]!;
        const error = random.below(2) === 0 ? new Error('no answer') : undefined;
        if (delayMs > 3000) counts.late++;
        else last = error ?? 'written';
        clock.after(delayMs, () => (counts.writing--, error ? reject(error) : resolve(pod)));
      });
    const options = { client: { resource: () => ({ patch }) }, clock, log: silentLog, recorder: {} };
    const reporter = new StatusReporter(options as never, () => counts.announced++);
    const record = { ...newRecord('u'), pod, reportedAs: 'u' };
    const pass = async (ms: number): Promise<void> => (clock.advance(ms), turn());
    for (let i = 0; i < 30; i++) {
      last = 'pending';
      const report = reporter.report(record, pod, { message: `status ${i}` });
      for (const ms of [2000, 1000]) await pass(ms);
      if ((await Promise.race([report, turn('still waits')])) !== last) counts.wrong++;
      await pass(random.below(30_000));
    }
    await pass(60_000);
    t.hasStrict(counts, { overlaps: 0, wrong: 0, announced: counts.late }, `seed ${seed}`);
  }
});
