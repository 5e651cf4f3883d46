import { spawnSync } from 'node:child_process';
import t from 'tap';

void t.test('runRulesProgram rejects, and the process survives, if no file descriptor is free', (t) => {
  const program = `
const { runRulesProgram } = require(${JSON.stringify(new URL('run-rules-program.ts', import.meta.url).pathname)});
const { openSync, writeSync } = require('node:fs');
try { for (;;) openSync('/dev/null'); } catch {}
runRulesProgram('true', []).catch((error) => writeSync(1, error.message));`;
  const limited = ['-c', 'ulimit -n 256; exec "$@"', 'sh', process.execPath, '--import', 'tsx', '-e', program];
  const { status, stdout } = spawnSync('sh', limited, { encoding: 'utf8' });
  t.equal(stdout, 'cannot run true: spawn true EMFILE');
  t.equal(status, 0);
  t.end();
});
