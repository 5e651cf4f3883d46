import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { TurnScheduler } from './turn-scheduler.ts';

void t.test('the calls of next in one event share a turn, which precedes other events', async (t) => {
  const seen: string[] = [];
  const turns = new TurnScheduler(systemClock, () => seen.push('turn'));
  systemClock.soon(() => seen.push('other event'));
  turns.next();
  turns.next();
  seen.push('end of this event');
  await setImmediate();
  t.strictSame(seen, ['end of this event', 'turn', 'other event']);
});

void t.test('stop cancels the turns that are scheduled', async (t) => {
  let count = 0;
  const turns = new TurnScheduler(systemClock, () => count++);
  turns.next();
  turns.wake();
  turns.stop();
  await setImmediate();
  t.equal(count, 0);
});
