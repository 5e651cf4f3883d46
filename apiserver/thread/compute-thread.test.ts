import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { ComputeThread, ThreadEnded } from './compute-thread.ts';

interface Input {
  readonly flag?: Int32Array;
  readonly exit?: boolean;
  readonly fail?: boolean;
}

const threadOf = (idleMs?: number): ComputeThread<Input, string> =>
  new ComputeThread({
    bundle: '',
    source: new URL('./testing/busy-program.ts', import.meta.url),
    ...(idleMs !== undefined && { idleMs }),
  });

void t.test('the event loop continues while the thread computes', async (t) => {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const thread = threadOf();
  const answer = thread.run({ flag });
  const next = thread.run({});
  // the thread computes until this event loop sets the flag
  await sleep(1);
  Atomics.store(flag, 0, 1);
  t.equal(await answer, 'done 1');
  t.equal(await next, 'done 2', 'the next call waits its turn');
  await t.rejects(thread.run({ fail: true }), new RangeError('too much'));
});

void t.test('a thread that exits fails its calls, and the next call starts a new one', async (t) => {
  const thread = threadOf();
  const calls = [thread.run({ exit: true }), thread.run({})];
  for (const call of calls) await t.rejects(call, ThreadEnded);
  t.match(await thread.run({}), /^done/);
});

void t.test('an idle thread ends', async (t) => {
  const thread = threadOf(1);
  await thread.run({});
  await eventually('the thread has ended', () => !thread.isRunning);
  t.match(await thread.run({}), /^done/, 'the next call starts a new thread');
});
