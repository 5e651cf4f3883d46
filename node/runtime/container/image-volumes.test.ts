import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const inUserNamespace = ['--map-root-user', '--mount'];
const skip = spawnSync('unshare', [...inUserNamespace, 'true']).status !== 0 && 'needs user namespaces';
const program = fileURLToPath(new URL('../testing/list-image-volume.ts', import.meta.url));

void t.test('without root, an image volume lacks the files that a later layer has removed', { skip }, (t) => {
  const command = [...inUserNamespace, process.execPath, program, t.testdir()];
  const { stdout, stderr } = spawnSync('unshare', command, { encoding: 'utf8' });
  t.equal(stdout, 'data data/new\n', stderr);
  t.end();
});
