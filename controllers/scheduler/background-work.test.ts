import t from 'tap';
import { countCalls } from '../../base/testing/effort.ts';
import { BackgroundWork } from './background-work.ts';

void t.test('below waits for enough tasks to end, and adds no callback to those that keep running', async (t) => {
  const work = new BackgroundWork();
  const ends: (() => void)[] = [];
  for (let i = 0; i < 100; i++) work.add(new Promise((end) => ends.push(end)));
  const reached: number[] = [];
  const waits: Promise<unknown>[] = [];
  const wait = async (max: number): Promise<void> => {
    await work.below(max);
    reached.push(max);
  };
  t.equal(
    countCalls(Promise.prototype, 'then', () => waits.push(wait(100), wait(1))),
    0,
  );
  ends[0]!();
  await waits[0];
  t.strictSame(reached, [100]);
  for (const end of ends) end();
  await waits[1];
  t.strictSame(reached, [100, 1]);
});
