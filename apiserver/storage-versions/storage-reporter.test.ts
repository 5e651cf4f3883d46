import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import { StorageReporter } from './storage-reporter.ts';

const stepMs = 5 * 60_000;

void t.test('StorageReporter runs one round at a time, and leaves no Lease or timer whenever it stops', async (t) => {
  const random = seededRandom(1);
  for (let stopStep = 0; stopStep < 12; stopStep++) {
    const clock = new TestClock();
    let hasLease = false;
    let writes = 0;
    let overlaps = 0;
    const objects = {
      async ensure() {
        if (++writes > 1) overlaps++;
        await sleep(random.below(5 * stepMs), clock);
        writes--;
        hasLease = true;
        return true;
      },
      list: async () => [],
      remove: async () => void (hasLease = false),
    } as unknown as InternalObjectStore;
    const reporter = new StorageReporter({ id: 'a', reports: new Map(), objects, clock, log: silentLog });
    for (let step = 0; step < 20; step++) {
      if (step === 1) void reporter.start();
      if (step === stopStep) void reporter.stop();
      clock.advance(stepMs);
      await nextTurn();
    }
    t.strictSame(
      { hasLease, overlaps, timers: clock.pendingTimers },
      { hasLease: false, overlaps: 0, timers: 0 },
      `stop at step ${stopStep}`,
    );
  }
});
