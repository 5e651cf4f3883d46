import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { runInLanes } from './lanes.ts';

void t.test('each test runs once, neighbors in different batches, and serial tests alone', async (t) => {
  const parallel = Array.from({ length: 100 }, (_, i) => `test ${i}`);
  const serial = ['a [Serial]', 'b [Serial]'];
  const batches: (readonly string[])[] = [];
  let running = 0;
  const run = async (names: readonly string[]) => {
    batches.push(names);
    if (names.some((name) => serial.includes(name))) t.equal(running, 0);
    running++;
    await setImmediate();
    running--;
  };
  await runInLanes([...serial, ...parallel], { count: 4, run, isStopped: () => false });
  t.strictSame(batches.flat().sort(), [...serial, ...parallel].sort());
  t.strictSame(batches.at(-1), serial);
  t.strictSame(batches[0]?.slice(0, 3), ['test 0', 'test 4', 'test 8']);
});

void t.test('no batch begins after a stop', async (t) => {
  const names = Array.from({ length: 25 }, (_, i) => `test ${i}`);
  const done: string[] = [];
  const run = async (batch: readonly string[]) => void done.push(...batch);
  await runInLanes(names, { count: 1, run, isStopped: () => done.length > 0 });
  t.strictSame(done, names.slice(0, 10));
});
