import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { isWasteful, startDiskReclaimer } from './disk-reclaimer.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';

const mib = 1024 * 1024;

void t.test('isWasteful is true if the files exceed twice the used size plus a fixed allowance', (t) => {
  t.equal(isWasteful(120 * mib, 0), false);
  t.equal(isWasteful(130 * mib, 0), true);
  t.equal(isWasteful(2000 * mib, 1000 * mib), false);
  t.equal(isWasteful(2200 * mib, 1000 * mib), true);
  t.end();
});

void t.test('startDiskReclaimer rewrites files that waste space, but does not repeat a useless rewrite', async (t) => {
  const clock = new TestClock();
  const state = { mvcc: { sizeBytes: 10 * mib, compactPending: true } };
  let disk = 500 * mib;
  let runs = 0;
  let fails = false;
  const stateMachine = {
    state,
    stopped: false,
    compactBackend: () => {
      runs++;
      return fails ? Promise.reject(new Error('too many open files')) : Promise.resolve();
    },
  };
  const stop = startDiskReclaimer({
    clock,
    stateMachine,
    log: silentLog,
    diskBytes: () => disk,
  } as unknown as MemberContext);
  const pass = async (ms: number): Promise<number> => {
    for (let left = ms; left > 0; left -= 10_000) {
      clock.advance(10_000);
      await Promise.resolve();
    }
    return runs;
  };
  t.equal(await pass(60_000), 0, 'no rewrite while a compaction is still deleting records');
  state.mvcc.compactPending = false;
  t.equal(await pass(10_000), 1);
  t.equal(await pass(3_600_000), 1, 'not repeated if disk usage did not drop');
  disk += 200 * mib;
  t.equal(await pass(600_000), 2, 'repeated after the files have grown again');
  state.mvcc.sizeBytes = disk;
  await pass(600_000);
  state.mvcc.sizeBytes = 10 * mib;
  t.equal(await pass(600_000), 3, 'repeated after most keys were deleted');
  disk += 900 * mib;
  t.equal(await pass(10_000), 4);
  disk = 10 * mib; // the member measures its files only some seconds after the rewrite
  await pass(60_000);
  disk = 500 * mib;
  t.equal(await pass(60_000), 4, 'not repeated within five minutes');
  t.equal(await pass(600_000), 5, 'repeated for the waste of those five minutes');
  fails = true;
  disk += 900 * mib;
  t.equal(await pass(10_000), 6);
  fails = false;
  t.equal(await pass(3_600_000), 7, 'a failed rewrite is repeated');
  stop();
  disk += 900 * mib;
  t.equal(await pass(3_600_000), 7);
});
