import t from 'tap';
import { Beat } from './beat.ts';
import { sleep, systemClock, wallOrigin } from '../clock.ts';

void t.test('tasks with different periods run in the same event loop turn', async (t) => {
  const beat = new Beat(() => systemClock.monotonicMs());
  const runs: { of: string; atMs: number; turn: object }[] = [];
  const startMs = systemClock.monotonicMs();
  let turn: object | undefined;
  const note = (of: string) => () => {
    if (turn === undefined) setImmediate(() => (turn = undefined));
    runs.push({ of, atMs: systemClock.monotonicMs(), turn: (turn ??= {}) });
  };
  const ends = [beat.every(100, note('a'))];
  await sleep(30);
  ends.push(beat.every(200, note('b')), beat.every(200, note('c')));
  while (runs.filter(({ of }) => of === 'c').length < 3) await sleep(10);
  for (const end of ends) end();
  const count = runs.length;
  const [first] = runs;
  t.ok(first!.atMs - startMs >= 99, 'the first run comes after a whole period');
  for (const { turn: ofB } of runs.filter(({ of }) => of === 'b')) {
    const together = runs.filter((run) => run.turn === ofB).map(({ of }) => of);
    t.ok(together.includes('c'), together.join());
  }
  await sleep(250);
  t.equal(runs.length, count, 'stopped tasks no longer run');
});

void t.test('a periodic task runs on a time grid that all tasks share, no matter when it was added', (t) => {
  let nowMs = 0;
  const cases = [
    { askedAtMs: 0, periodMs: 1000, firstAtMs: 1000 },
    { askedAtMs: 130, periodMs: 1000, firstAtMs: 2000 },
    { askedAtMs: 130, periodMs: 500, firstAtMs: 1000 },
    { askedAtMs: 130, periodMs: 300, firstAtMs: 500 },
    { askedAtMs: 730, periodMs: 5000, firstAtMs: 10_000 },
  ];
  for (const { askedAtMs, periodMs, firstAtMs } of cases) {
    const beat = new Beat(() => nowMs);
    nowMs = askedAtMs;
    beat.every(periodMs, () => {}, false);
    t.equal(beat.nextMs, firstAtMs, `every ${periodMs} ms, added at ${askedAtMs} ms`);
  }
  t.end();
});

void t.test('a task may cancel itself and others, and an exception does not stop the others', async (t) => {
  const beat = new Beat(() => systemClock.monotonicMs());
  const calls: string[] = [];
  const thrown = new Promise<unknown>((resolve) => process.once('uncaughtException', resolve));
  const endFirst = beat.every(100, () => {
    endFirst();
    endLast();
    throw new Error('corrupt');
  });
  const endSecond = beat.every(100, () => {
    calls.push('second');
    if (calls.length === 2) endSecond();
  });
  const endLast = beat.every(100, () => t.fail('a cancelled task ran'));
  t.match(await thrown, { message: 'corrupt' });
  while (calls.length < 2) await sleep(10);
  await sleep(150);
  t.equal(calls.length, 2);
});

void t.test('wallOrigin is exact even if the process pauses between reading the two clocks', (t) => {
  let ms = 0;
  const heldUpMs = [300, 0, 40, 0, 0, 0];
  const monotonicMs = (): number => ms;
  const nowMs = (): number => 1_000_000 + (ms += heldUpMs.shift() ?? 0);
  t.equal(wallOrigin({ monotonicMs, nowMs }), 1_000_000);
  t.end();
});
