import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { MvccError } from '../../mvcc/types.ts';
import { AutoCompactor } from './auto-compactor.ts';
import type { AutoCompaction } from '../options/member-options.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';

const minuteMs = 60_000;

/** Fakes a store whose revision equals the elapsed minutes. Records each compaction as `minute:revision`. */
function setUp(t: { teardown(fn: () => void): unknown }, mode: AutoCompaction) {
  const clock = new TestClock();
  const state = { leads: true, fails: undefined as Error | undefined, compacted: [] as string[] };
  const minute = (): number => Math.floor(clock.monotonicMs() / minuteMs);
  const compactor = new AutoCompactor(mode, {
    clock,
    log: silentLog,
    leads: () => state.leads,
    revision: minute,
    compact: (revision) => {
      if (state.fails !== undefined) return Promise.reject(state.fails);
      state.compacted.push(`${minute()}:${revision}`);
      return Promise.resolve();
    },
  });
  t.teardown(() => compactor.stop());
  const pass = async (minutes: number): Promise<void> => {
    for (let i = 0; i < minutes; i++) {
      clock.advance(minuteMs);
      await compactor.running;
    }
  };
  return { state, pass };
}

void t.test('periodic compaction with a period below an hour runs once each period', async (t) => {
  const { state, pass } = setUp(t, { mode: 'periodic', periodMs: 30 * minuteMs });
  await pass(35);
  t.strictSame(state.compacted, [], 'no revision is old enough');
  await pass(85);
  t.strictSame(state.compacted, ['36:3', '66:33', '96:63']);
});

void t.test('periodic compaction with a period above an hour runs every hour', async (t) => {
  const { state, pass } = setUp(t, { mode: 'periodic', periodMs: 120 * minuteMs });
  await pass(119);
  t.strictSame(state.compacted, []);
  await pass(200);
  for (const entry of state.compacted) {
    const [at, revision] = entry.split(':').map(Number);
    t.ok(at! - revision! >= 114 && at! - revision! <= 126, `${entry}: about two hours old`);
  }
  t.ok(state.compacted.length >= 3, 'a compaction runs each hour');
});

void t.test('compaction by revision runs every five minutes', async (t) => {
  const { state, pass } = setUp(t, { mode: 'revision', revisions: 7 });
  await pass(21);
  t.strictSame(state.compacted, ['10:3', '15:8', '20:13']);
});

void t.test('a follower compacts nothing until it leads', async (t) => {
  const { state, pass } = setUp(t, { mode: 'periodic', periodMs: 30 * minuteMs });
  state.leads = false;
  await pass(100);
  t.strictSame(state.compacted, []);
  state.leads = true;
  await pass(3);
  t.strictSame(state.compacted, ['102:69']);
});

void t.test('a failed compaction is retried soon, unless the revision is already compacted', async (t) => {
  const { state, pass } = setUp(t, { mode: 'periodic', periodMs: 30 * minuteMs });
  state.fails = new Error('no leader');
  await pass(40);
  state.fails = undefined;
  await pass(3);
  t.equal(state.compacted.length, 1, 'the compaction is retried within three minutes');
  state.fails = new MvccError('compacted');
  await pass(60);
  state.fails = undefined;
  const before = state.compacted.length;
  await pass(3);
  t.equal(state.compacted.length, before, 'no compaction before the next one is due');
});
