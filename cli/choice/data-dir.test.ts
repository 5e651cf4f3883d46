import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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
