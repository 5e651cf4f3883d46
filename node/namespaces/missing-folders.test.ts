import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { prepareMissingFolders } from './missing-folders.ts';

const inMountNamespace = (script: string, cwd?: string) =>
  spawnSync('unshare', ['--map-root-user', '--mount', 'sh', '-ec', script], { cwd, encoding: 'utf8' });

const skip = inMountNamespace(':').status !== 0 && 'needs user namespaces';

void t.test('prepareMissingFolders adds a folder, wherever the cluster keeps its files', { skip }, (t) => {
  for (const place of ['elsewhere', 'opt/project', 'opt/project/deep/down', 'link/project']) {
    void t.test(place, (t) => {
      const top = realpathSync(t.testdir({ opt: { project: { file: 'kept' } }, link: t.fixture('symlink', 'opt') }));
      const parent = join(top, 'opt');
      const folder = join(top, place);
      mkdirSync(folder, { recursive: true });
      const commands = prepareMissingFolders([join(parent, 'cni')], [], folder);
      const script = [...commands, `cd '${parent}'`, 'ls', 'cat project/file'].join('\n');
      t.hasStrict(inMountNamespace(script, folder), { stderr: '', stdout: 'cni\nproject\nkept' });
      t.strictSame(readdirSync(parent), ['project'], 'the machine is unchanged');
      t.end();
    });
  }
  t.end();
});

void t.test('a node sees a file that the machine replaces in a subfolder, and a new subfolder', { skip }, (t) => {
  const top = realpathSync(t.testdir({ opt: { 'my app': { file: 'old ' } }, machine: {}, folder: {} }));
  const folder = join(top, 'folder');
  const script = [
    'mount --bind ../opt ../machine',
    ...prepareMissingFolders([join(top, 'opt', 'cni')], [], folder),
    'cd ..; cat "opt/my app/file"',
    'echo new > "machine/my app/next"; mv "machine/my app/next" "machine/my app/file"; mkdir machine/later',
    'cat "opt/my app/file"; ls -d opt/later',
  ];
  t.hasStrict(inMountNamespace(script.join('\n'), folder), { stderr: '', stdout: 'old new\nopt/later\n' });
  t.end();
});
