import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';

void t.test('starting a program fails, and the process survives, if no file descriptor is free', (t) => {
  const program = `
const { runRulesProgram } = require('./proxy/run-rules-program.ts');
const { NetworkDialer } = require('./runtime/pod/network-dialer.ts');
const { runProgram } = require('./runtime/run-program.ts');
const { openSync, writeSync } = require('node:fs');
try { for (;;) openSync('/dev/null'); } catch {}
Promise.allSettled([runRulesProgram('true', []), NetworkDialer.start('/none', '/none'), runProgram(['true'])])
  .then((results) => writeSync(1, results.map(({ reason }) => reason.message).join('\\n')));`;
  const limited = ['-c', 'ulimit -n 256; exec "$@"', 'sh', process.execPath, '--import', 'tsx', '-e', program];
  const cwd = fileURLToPath(new URL('.', import.meta.url));
  const { status, stdout, stderr } = spawnSync('sh', limited, { cwd, encoding: 'utf8' });
  t.equal(status, 0, stderr);
  t.strictSame(stdout.split('\n'), [
    'cannot run true: spawn true EMFILE',
    'spawn nsenter EMFILE',
    'spawn /bin/sh EMFILE',
  ]);
  t.end();
});
