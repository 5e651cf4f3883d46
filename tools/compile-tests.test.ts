import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import t from 'tap';

// loaded by its URL, because the build's scripts do not work from a bundle
const { compileTests, withSourcePositions } = await import(new URL('compile-tests.mjs', import.meta.url).href);

const source = `
  import t from 'tap';
  const fails = (name, cause) =>
    t.test(name, async (t) => {
      t.teardown(() => console.log('# cleaned up ' + name));
      cause();
      await new Promise((resolve) => setTimeout(resolve, 50));
    });
  fails('throws', () => setImmediate(() => { throw new Error('thrown'); }));
  fails('rejects', () => void Promise.reject(new Error('rejected')));
  t.test('passes', async () => {});
  t.on('end', () => setImmediate(() => { throw new Error('after the end'); }));`;

void t.test('an uncaught error in a compiled file fails the running test, or else the process', async (t) => {
  const file = join(t.testdir({ 'uncaught.test.ts': source }), 'uncaught.test.ts');
  const compiled = await compileTests(process.cwd(), [file]);
  const program = compiled(file.slice(process.cwd().length));
  const { status, stdout, stderr } = spawnSync(process.execPath, [program], { encoding: 'utf8' });
  t.strictSame(stdout.match(/^(not )?ok [1-3] - \w+/gm), ['not ok 1 - throws', 'not ok 2 - rejects', 'ok 3 - passes']);
  t.match(stdout, /not ok 1 - thrown[^]*not ok 1 - rejected/);
  t.strictSame(stdout.match(/cleaned up \w+/g), ['cleaned up throws', 'cleaned up rejects']);
  t.match(stderr, /Error: after the end/);
  t.not(status, 0);
  const report = withSourcePositions(process.cwd(), stdout);
  t.match(report, /uncaught\.test\.ts:9:52\)/, 'stacks show positions in the source');
  t.match(report, /fileName: \S+uncaught\.test\.ts\n +lineNumber: 9\n/);
});
