import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { createProgram } from '../program.ts';
import { dataDirOf } from '../../cluster/state/project/find-folder.ts';

void t.test('--data-dir selects the cluster; without it, the configuration file does', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-place-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, 'ci.yaml');
  writeFileSync(file, 'dataDir: data');
  t.equal(dataDirOf({ file }), join(dir, 'data'));
  t.equal(dataDirOf({ file, dataDir: '~/other' }), join(homedir(), 'other'));
  t.throws(() => dataDirOf({ file: join(dir, 'none.yaml') }), /no such file/);
  t.end();
});

void t.test('every cluster command accepts --data-dir and --file, as `kuorum up` does', (t) => {
  const program = createProgram();
  const member = program.commands.find((command) => command.name() === 'member')!;
  const commands = [...member.commands, ...program.commands];
  const named = ['up', 'down', 'reset', 'status', 'kill', 'start', 'doctor', 'logs', 'kubeconfig', 'list', 'replace'];
  for (const name of named) {
    const options = commands.find((command) => command.name() === name)?.options.map(({ long }) => long) ?? [];
    t.ok(options.includes('--data-dir') && options.includes('--file'), name);
  }
  t.end();
});

void t.test('the search of parent folders stops below the home folder, even if HOME is a symlink', (t) => {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'kuorum-place-')));
  const before = { cwd: process.cwd(), home: homedir() };
  t.teardown(() => {
    process.chdir(before.cwd);
    process.env['HOME'] = before.home;
    rmSync(dir, { recursive: true, force: true });
  });
  const project = join(dir, 'home', 'project');
  mkdirSync(project, { recursive: true, mode: 0o700 });
  writeFileSync(join(dir, 'home', 'cluster.yaml'), '');
  symlinkSync('home', join(dir, 'link'));
  process.chdir(project);
  for (const home of ['home', 'link']) {
    process.env['HOME'] = join(dir, home);
    t.equal(dataDirOf({}, 'project'), join(project, '.kuorum'), home);
  }
  t.end();
});
