import t from 'tap';
import { EventQueue, ProcessLifetime } from './event-queue.ts';

const runAll = (queue: EventQueue): void => {
  while (queue.step(Infinity)) continue;
};

void t.test('events happen in time order, and ties in the order in which they were added', (t) => {
  const queue = new EventQueue();
  const seen: string[] = [];
  const note = (name: string) => (): void => void seen.push(`${name}@${queue.timeUs}`);
  queue.add(30, undefined, note('late'));
  queue.add(10, undefined, () => {
    note('first')();
    queue.add(0, undefined, note('now'));
    queue.add(20, undefined, note('late too'));
  });
  queue.add(10, undefined, note('second'));
  queue.add(0.2, undefined, note('rounded up'));
  queue.add(10, undefined, note('cancelled')).action = undefined;
  runAll(queue);
  t.strictSame(seen, ['rounded up@1', 'first@10', 'second@10', 'now@10', 'late@30', 'late too@30']);
  t.equal(queue.eventsRun, 6);
  t.end();
});

void t.test('step does not run an event after the time limit, and advances the time to the limit', (t) => {
  const queue = new EventQueue();
  queue.add(100, undefined, () => {});
  t.notOk(queue.step(99));
  t.equal(queue.timeUs, 99);
  t.ok(queue.step(100));
  t.notOk(queue.step(500));
  t.equal(queue.timeUs, 500);
  t.end();
});

void t.test('2,000 events run in time order', (t) => {
  const queue = new EventQueue();
  const times: number[] = [];
  for (let i = 0; i < 2000; i++) queue.add((i * 7919) % 1009, undefined, () => void times.push(queue.timeUs));
  runAll(queue);
  t.strictSame(
    times,
    [...times].sort((a, b) => a - b),
  );
  t.equal(times.length, 2000);
  t.end();
});

void t.test('a paused process delays its events, and an ended process drops them', (t) => {
  const queue = new EventQueue();
  const life = new ProcessLifetime(queue);
  const seen: string[] = [];
  const note = (name: string) => (): void => void seen.push(`${name}@${queue.timeUs}`);
  queue.add(10, life, note('a'));
  const cancelled = queue.add(15, life, note('cancelled while it waited'));
  queue.add(20, life, note('b'));
  queue.add(20, undefined, note('another'));
  queue.add(60, life, note('c'));
  life.pause();
  while (queue.step(50)) continue;
  t.strictSame(seen, ['another@20']);
  cancelled.action = undefined;
  life.resume();
  while (queue.step(55)) continue;
  t.strictSame(seen, ['another@20', 'a@50', 'b@50'], 'the delayed events run in order on resume');
  life.end();
  runAll(queue);
  t.equal(seen.length, 3);
  t.end();
});
