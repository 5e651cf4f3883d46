import t from 'tap';
import { checkLimitsToStart, checkOpenFiles, checkProcessLimit } from './limit-checks.ts';

void t.test('checkOpenFiles reports a low limit', async (t) => {
  t.match(checkOpenFiles(256), { state: /^fault$/, mend: /^ulimit -n 65536$/ });
  t.hasStrict(checkOpenFiles(4096), { state: 'warning' });
  t.hasStrict(checkOpenFiles(Infinity), { state: 'ok' });
});

void t.test('checkProcessLimit subtracts the threads that are running', async (t) => {
  const stateAt = (limit: number, used: number): string => checkProcessLimit({ limit, used }).state;
  t.strictSame(
    [stateAt(90, 12), stateAt(2000, 1950), stateAt(500, 12), stateAt(2000, 12), stateAt(Infinity, 0)],
    ['fault', 'fault', 'warning', 'ok', 'ok'],
  );
});

void t.test('checkLimitsToStart throws only if no cluster can start', async (t) => {
  const unlimited = { limit: Infinity, used: 0 };
  t.throws(() => checkLimitsToStart(64, unlimited), /only 64 files.*ulimit -n 65536$/);
  t.throws(() => checkLimitsToStart(Infinity, { limit: 30, used: 12 }), /only 30 processes.*ulimit -u 8192/);
  t.match(checkLimitsToStart(96, { limit: 52, used: 12 }), [/only 96 files/, /only 52 processes/]);
  t.strictSame(checkLimitsToStart(1024, { limit: 500, used: 12 }), []);
});
