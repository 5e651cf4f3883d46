import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { atMost } from './at-most.ts';

void t.test('atMost stops waiting whether the signal aborts before or after the call', async (t) => {
  const clock = new TestClock();
  const closing = new AbortController();
  const endless = new Promise(() => {});
  const ended: string[] = [];
  void atMost(30_000, endless, clock, closing.signal).then(() => ended.push('first'));
  closing.abort();
  void atMost(30_000, endless, clock, closing.signal).then(() => ended.push('second'));
  await new Promise((resolve) => setImmediate(resolve));
  t.strictSame(ended, ['first', 'second']);
});
