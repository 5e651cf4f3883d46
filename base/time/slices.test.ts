import t from 'tap';
import { nextTurn, OnePerTurn, SharedTurns, Slices } from './slices.ts';

void t.test('Slices yields to the event loop after each time slice', async (t) => {
  let nowMs = 0;
  let turns = 0;
  const slices = new Slices({
    monotonicMs: () => nowMs,
    soon: (action) => {
      turns++;
      queueMicrotask(action);
    },
  });
  const turnsAfter: number[] = [];
  for (let step = 0; step < 6; step++) {
    nowMs += 5;
    if (slices.isOver) await slices.next();
    turnsAfter.push(turns);
  }
  t.strictSame(turnsAfter, [0, 1, 1, 2, 2, 3]);
});

void t.test('a hundred tasks get shorter slices, so that the event loop keeps turning', async (t) => {
  let nowMs = 0;
  let isDone = false;
  const task = async (): Promise<void> => {
    const slices = new Slices({ monotonicMs: () => nowMs, soon: (action) => void setImmediate(action) });
    for (let step = 0; step < 1000; step++) {
      if (isDone) return;
      nowMs += 0.1;
      if (slices.isOver) await slices.next();
    }
  };
  const tasks = Array.from({ length: 100 }, task);
  const firstTurnMs = nowMs;
  await nextTurn();
  isDone = true;
  t.ok(firstTurnMs < 200 && nowMs > firstTurnMs && nowMs - firstTurnMs < 60, `${firstTurnMs} ms, then ${nowMs} ms`);
  await Promise.all(tasks);
});

void t.test('OnePerTurn starts each task in its own event loop iteration', async (t) => {
  const turns: (() => void)[] = [];
  const works = new OnePerTurn({ soon: (begin) => void turns.push(begin) });
  const begun: string[] = [];
  const all = Promise.all(['a', 'b', 'c'].map((name) => works.next().then(() => begun.push(name))));
  for (const expected of [[], ['a'], ['a', 'b'], ['a', 'b', 'c']]) {
    await new Promise((resolve) => setImmediate(resolve));
    t.strictSame(begun, expected);
    t.ok(turns.length <= 1);
    turns.shift()?.();
  }
  await all;
});

void t.test('SharedTurns starts as many tasks as fit in one event loop iteration, in order', async (t) => {
  let nowMs = 0;
  const soon: (() => void)[] = [];
  const turns = new SharedTurns({ monotonicMs: () => nowMs, soon: (action) => void soon.push(action) });
  const begun: number[] = [];
  const work = async (id: number): Promise<void> => {
    await turns.begin();
    begun.push(id);
    nowMs += 4;
  };
  const all = Promise.all([1, 2, 3, 4, 5, 6, 7].map(work));
  for (const expected of [3, 6, 7]) {
    await new Promise((resolve) => setImmediate(resolve));
    t.strictSame(begun, [1, 2, 3, 4, 5, 6, 7].slice(0, expected));
    soon.shift()?.();
  }
  await all;
  await new Promise((resolve) => setImmediate(resolve));
  while (soon.length > 0) soon.shift()?.();
  t.equal(turns.begin(), undefined, 'no wait when idle');
});
