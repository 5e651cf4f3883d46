import t from 'tap';
import { lastLines } from './operator.ts';

const times = (count: number, line: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => line(i));
const cases: Readonly<Record<string, [log: string[], shown: string[]]>> = {
  'a stack of Node.js': [
    ['TypeError: no bind', ...times(10, (i) => `    at f${'x'.repeat(i)} (node:loader:1:2)`), '', 'Node.js v20'],
    ['TypeError: no bind', 'Node.js v20'],
  ],
  'a panic of Go': [
    ['panic: nil map', 'goroutine 1 [running]:', 'main.(*R).Reconcile(0x0)', '\t/src/main.go:12 +0x1d'],
    ['panic: nil map', 'goroutine 1 [running]:'],
  ],
  'a repeated error': [
    ['started', ...times(30, (i) => `10:00:${i} forbidden`)],
    ['started', '10:00:29 forbidden'],
  ],
};
for (const [name, [log, shown]] of Object.entries(cases)) {
  void t.test(`lastLines keeps the cause beside ${name}`, async (t) => {
    t.strictSame(lastLines(log.join('\n'), 3), shown);
  });
}
