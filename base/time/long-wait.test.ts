import t from 'tap';
import { LongWaits } from './long-wait.ts';

void t.test('long waits are reported once, in one line; a short wait or an enclosing wait is left out', async (t) => {
  const timers = new Set<() => void>();
  const waits = new LongWaits({ after: (_, action) => (timers.add(action), () => void timers.delete(action)) });
  const lines: string[] = [];
  waits.tell = (line) => void lines.push(line);
  const never = new Promise<void>(() => {});
  t.equal(await waits.during('a quick one', Promise.resolve(7)), 7);
  void waits.during('a step', never, true);
  for (const what of ['a', 'b']) void waits.during(what, never);
  t.strictSame(lines, []);
  for (const action of timers) action();
  t.strictSame(lines, ['Waiting for a, b']);
});
