import t from 'tap';
import { sleep, systemClock } from '../base/clock.ts';
import { silentLog, type Log } from '../base/log.ts';
import { eventually } from '../testing/eventually.ts';
import { WorkQueue } from './work-queue.ts';

void t.test('work queue returns a key once, even if it was added several times', async (test) => {
  const queue = new WorkQueue({ name: 'test' });
  const seen: string[] = [];
  for (const key of ['a', 'b', 'a', 'a']) queue.add(key);
  test.equal(queue.depth, 2);
  queue.start(async (key) => void seen.push(key));
  await eventually('idle', () => queue.isIdle);
  test.strictSame(seen, ['a', 'b']);
  await queue.stop();
});

void t.test(
  'work queue reprocesses a key that was added while a worker had it, but never concurrently',
  async (test) => {
    const queue = new WorkQueue({ name: 'test', workers: 4 });
    let running = 0;
    let most = 0;
    let runs = 0;
    queue.start(async () => {
      most = Math.max(most, ++running);
      if (runs++ === 0) {
        queue.add('a');
        queue.add('a');
      }
      await sleep(10);
      running--;
    });
    queue.add('a');
    await eventually('idle', () => queue.isIdle);
    test.equal(runs, 2);
    test.equal(most, 1);
    await queue.stop();
  },
);

void t.test('work queue limits the number of workers', async (test) => {
  const queue = new WorkQueue({ name: 'test', workers: 3 });
  let running = 0;
  let most = 0;
  queue.start(async () => {
    most = Math.max(most, ++running);
    await sleep(2);
    running--;
  });
  for (let i = 0; i < 20; i++) queue.add(String(i));
  await eventually('idle', () => queue.isIdle);
  test.equal(most, 3);
  await queue.stop();
});

void t.test('work queue retries a failed key with backoff, and resets the backoff after a success', async (test) => {
  const retried: string[] = [];
  const queue = new WorkQueue({ name: 'q', baseDelayMs: 1, metrics: { retried: (name) => retried.push(name) } });
  let runs = 0;
  queue.start(async () => {
    if (++runs < 4) throw new Error('not yet');
  });
  queue.add('a');
  await eventually('success', () => runs === 4 && queue.isIdle);
  test.equal(queue.failuresOf('a'), 0);
  test.strictSame(retried, ['q', 'q', 'q']);
  await queue.stop();
});

void t.test('work queue warns less and less often about a key that keeps failing', async (test) => {
  const warned: number[] = [];
  const warn = ({ failures }: { failures: number }) => void warned.push(failures);
  const log: Log = { ...silentLog, warn, child: () => log };
  const queue = new WorkQueue({ name: 'q', maxDelayMs: 0, log });
  let runs = 0;
  queue.start(async () => {
    if (++runs < 4000) throw new Error('not yet');
  });
  queue.add('a');
  await eventually('success', () => queue.isIdle);
  test.strictSame(warned, [4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 3072]);
  await queue.stop();
});

void t.test('work queue uses the shortest of several delays for one key', async (test) => {
  const queue = new WorkQueue({ name: 'test' });
  const seen: string[] = [];
  queue.start(async (key) => void seen.push(key));
  queue.addAfter('a', 60_000);
  queue.addAfter('a', 5);
  queue.addAfter('a', 60_000);
  await eventually('the key is processed', () => seen.length === 1);
  test.ok(queue.isIdle);
  await queue.stop();
});

void t.test('stop waits for workers, drops waiting keys and refuses new ones', async (test) => {
  const queue = new WorkQueue({ name: 'test', workers: 1 });
  const done: string[] = [];
  queue.start(async (key) => {
    await sleep(20);
    done.push(key);
  });
  queue.add('a');
  queue.add('b');
  queue.addAfter('c', 1);
  await queue.stop();
  queue.add('d');
  test.strictSame(done, ['a']);
  test.ok(queue.isIdle);
});

void t.test('work queue enqueues delayed keys at once when the wall clock is advanced', async (test) => {
  let advance = (): void => {};
  const onAdvance = (action: (byMs: number) => void): (() => void) => {
    advance = () => action(3_600_000);
    return () => (advance = () => {});
  };
  const queue = new WorkQueue({ name: 'test', clock: { ...systemClock, onAdvance } });
  const seen: string[] = [];
  queue.start(async (key) => void seen.push(key));
  queue.addAfter('hourly', 3_600_000);
  advance();
  await eventually('the key is seen', () => seen.length === 1);
  test.ok(queue.isIdle);
  queue.addAfter('hourly', 3_600_000);
  await queue.stop();
  advance();
  test.strictSame(seen, ['hourly']);
});
