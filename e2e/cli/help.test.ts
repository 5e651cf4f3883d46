/** A small separate bundle prints the help. Anything that is not a help request must run the whole program. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import t from 'tap';
import { etcdHelp } from '../../cli/etcd/help.ts';
import { createProgram } from '../../cli/program.ts';
import { kuorum } from '../../testing/local-cluster.ts';

void t.test('the help bundle prints the same help as the whole program', async (t) => {
  let general = '';
  createProgram()
    .configureOutput({ writeOut: (text) => (general += text), getOutHelpWidth: () => 80 })
    .outputHelp();
  t.strictSame(await kuorum(['--help']), { code: 0, stdout: general, stderr: '' });
  t.strictSame(await kuorum(['etcd', '--help']), { code: 0, stdout: etcdHelp(), stderr: '' });
});

void t.test('a command runs even if one of its arguments is the word "help"', async (t) => {
  const { code, stderr } = await kuorum(['url', 'help', '--data-dir', '/nonexistent']);
  t.equal(code, 1);
  t.match(stderr, /^kuorum: .*\/nonexistent/);
});

const skip = !existsSync('/dev/full') && 'no /dev/full on this machine';

void t.test('a command fails if its output does not fit on the disk', { skip }, (t) => {
  for (const args of ['etcd --help', 'version']) {
    const { status, stderr } = spawnSync('sh', ['-c', `node bin/kuorum.cjs ${args} >/dev/full`], { encoding: 'utf8' });
    t.strictSame([status, /cannot write the output/.test(stderr)], [1, true], args);
  }
  t.end();
});
