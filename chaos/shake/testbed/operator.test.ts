import t from 'tap';
import { errorLines, lastLines } from './operator.ts';

const times = (count: number, line: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => line(i));
const cases: Readonly<Record<string, [log: string[], shown: string[]]>> = {
  'a Node.js stack trace': [
    ['TypeError: no bind', ...times(10, (i) => `    at f${'x'.repeat(i)} (node:loader:1:2)`), '', 'Node.js v20'],
    ['TypeError: no bind', 'Node.js v20'],
  ],
  'the stack trace of a Go panic': [
    ['panic: nil map', 'goroutine 1 [running]:', 'main.(*R).Reconcile(0x0)', '\t/src/main.go:12 +0x1d'],
    ['panic: nil map', 'goroutine 1 [running]:'],
  ],
  'an earlier occurrence of the error': [
    ['10:01 forbidden', 'restarted', 'elected', 'synced', '10:02 forbidden'],
    ['elected', 'synced', '10:02 forbidden'],
  ],
  'a repeated error': [
    ['started', ...times(30, (i) => `10:00:${i} forbidden`)],
    ['started', '10:00:29 forbidden'],
  ],
};
for (const [name, [log, shown]] of Object.entries(cases)) {
  void t.test(`lastLines keeps the error message despite ${name}`, async (t) => {
    t.strictSame(lastLines(log.join('\n'), 3), shown);
  });
}

void t.test('errorLines finds error lines in common log formats, and trusts log levels over keywords', async (t) => {
  const errors = [
    '2026-01-02T03:04:05Z\tERROR\tReconciler error',
    '{"level":"error","msg":"no matches for kind"}',
    'E0102 03:04:05.000000 7 reflector.go:153] no such resource',
    'java.lang.IllegalStateException: closed',
    'TypeError: x is not a function',
  ];
  const others = [
    '{"level":"info","msg":"0 failed"}',
    '[INFO] retries on error',
    'I0102 03:04:05.000000 7 main.go:1] error budget',
    '--- kuorum shake: exec in a gets an empty answer: grep error',
    'reconciled with 0 errors',
  ];
  t.strictSame(errorLines([...others, ...errors].join('\r\n')), errors);
});
