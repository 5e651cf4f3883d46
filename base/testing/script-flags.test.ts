import { spawnSync } from 'node:child_process';
import t from 'tap';

const run = (command: string) => spawnSync(process.execPath, command.split(' '), { encoding: 'utf8' });

void t.test('--help prints the comment at the top of a script, and its flags', (t) => {
  t.match(run('e2e/conformance/start.ts --help'), {
    status: 0,
    stdout: /^Starts a Kuorum cluster, runs the Kubernetes conformance[^*]+\nFlags: .*--focus/,
  });
  t.match(run('tools/test.mjs -h'), { status: 0, stdout: /^Runs test files[^]+\nFlags: --suite/ });
  t.end();
});

void t.test('a script refuses a wrong command line without a stack trace', (t) => {
  const problems = {
    'tools/ok.mjs --nope': /^Unknown option '--nope'/,
    'bench/compare/start.ts nope': /^there is no benchmark "nope"/,
    'bench/compare/start.ts size --out a.json': /^Unknown option '--out'/,
    'bench/compare/start.ts start --rounds 0 --out': /^--out needs a file/,
  };
  for (const [command, stderr] of Object.entries(problems)) t.match(run(command), { status: 2, stderr }, command);
  t.end();
});
