import t from 'tap';
import { oldestOf } from './oldest-version.ts';

void t.test('oldestOf finds the oldest uncompacted resourceVersion in few steps, to within about 10%', async (t) => {
  for (const [newest, oldest] of [
    [50, 1],
    [1000, 700],
    [5_000_000, 4_990_000],
    [5_000_000, 4_999_999],
    [5_000_000, 1],
  ] as const) {
    let steps = 0;
    const found = await oldestOf(newest, (version) => {
      steps++;
      return Promise.resolve(version >= oldest);
    });
    t.ok(found >= oldest && found - oldest <= Math.max(1, (newest - oldest) * 0.12), `${oldest}: found ${found}`);
    t.ok(steps <= 30, `${steps} steps`);
  }
});
