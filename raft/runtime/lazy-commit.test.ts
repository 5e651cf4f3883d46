import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { LazyCommit } from './lazy-commit.ts';

void t.test('a commit index goes out alone exactly 2 ms after it became due, unless entries carry it', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const clock = new TestClock();
    const sentAtMs: number[] = [];
    const wantedAtMs: number[] = [];
    const raw = {
      isCommitUntold: false,
      tellCommit() {
        sentAtMs.push(clock.monotonicMs());
        raw.isCommitUntold = false;
      },
    };
    const commit = new LazyCommit({ raw, clock, wal: { append() {} }, enter: (action) => action() });
    let dueMs = Infinity;
    for (let nowMs = 0; nowMs < 200; nowMs++) {
      if (nowMs === dueMs) {
        wantedAtMs.push(nowMs);
        dueMs = Infinity;
      }
      for (let turns = random.below(3); turns > 0; turns--) {
        raw.isCommitUntold = random.below(3) > 0;
        dueMs = raw.isCommitUntold ? Math.min(dueMs, nowMs + 2) : Infinity;
        commit.afterTurn();
      }
      if (nowMs < 199) clock.advance(1);
    }
    t.ok(wantedAtMs.length > 10);
    t.strictSame(sentAtMs, wantedAtMs, `seed ${seed}`);
  }
  t.end();
});
