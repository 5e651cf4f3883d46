import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import type { Message } from '../../core/types.ts';
import { SnapshotExchange, type SnapshotExchangeHost } from './snapshot-exchange.ts';

void t.test('a snapshot that keeps failing is retried ever more slowly, and does not delay a stop', async (t) => {
  const clock = new TestClock();
  const offer = { to: 'b' } as Message;
  const attemptsMs: number[] = [];
  const sendSnapshot = (): Promise<void> => {
    attemptsMs.push(clock.nowMs());
    return Promise.reject(new Error('no space left on device'));
  };
  const exchange: SnapshotExchange = new SnapshotExchange({
    stateMachine: { openSnapshot: () => ({ index: 5, chunks: (async function* () {})() }) },
    transport: () => ({ sendSnapshot }),
    appliedIndex: () => 5,
    lastGivenIndex: () => 5,
    confStateAt: () => ({}),
    termAt: () => 1,
    report: () => exchange.send(offer),
    clock,
    log: silentLog,
  } as unknown as SnapshotExchangeHost);
  exchange.send(offer);
  for (let second = 0; second < 30; second++) {
    await nextTurn();
    clock.advance(1000);
  }
  t.strictSame(attemptsMs, [0, 0, 1_000, 4_000, 14_000, 24_000]);
  t.equal(exchange.neededFrom, Infinity, 'the log can be compacted meanwhile');
  await exchange.stop();
  t.equal(clock.pendingTimers, 0);
});
