import t from 'tap';
import type { Clock } from '../../../base/clock.ts';
import type { RawNodeApi } from '../../core/types.ts';
import { ApplyWatch } from './apply-watch.ts';

void t.test('a leader transfers leadership if its state machine hangs for several election timeouts', (t) => {
  let nowMs = 0;
  const applying = { applied: 7, isHeldUp: false };
  const handed: string[] = [];
  const host = {
    raw: { bestSuccessor: () => 'b' } as RawNodeApi,
    clock: { monotonicMs: () => nowMs } as Clock,
    options: { heartbeatMs: 100, electionMs: 1000 },
    applying: () => applying,
  };
  const watch = new ApplyWatch(host, (to, reason) => handed.push(`${to}: ${reason}`));
  const pass = (ms: number): void => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 25) watch.onTick();
  };
  pass(20_000);
  t.strictSame(handed, [], 'no transfer while there is nothing to apply');
  applying.isHeldUp = true;
  for (let i = 0; i < 10; i++) {
    applying.applied++;
    pass(4000);
  }
  t.strictSame(handed, [], 'a slow state machine does not count as stuck');
  pass(2000);
  t.match(handed, [/^b: the state machine has applied no entry for 5\d{3} ms$/]);
  pass(4000);
  t.equal(handed.length, 1);
  pass(2000);
  t.equal(handed.length, 2, 'the transfer is retried after the same delay');
  t.end();
});
