import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { environmentFor, findFolder } from './find-folder.ts';

void t.test("a command's own cluster comes before the folder's, unless the command changes KUBECONFIG", async (t) => {
  const cluster = () => ({ 'cluster.json': '{}', kubeconfig: '' });
  const top = realpathSync(t.testdir({ '.kuorum': cluster(), temporary: cluster(), other: cluster() }));
  t.chdir(top);
  Object.assign(process.env, environmentFor(join(top, 'temporary/kubeconfig')));
  t.equal(findFolder({}, 'anywhere').folder, join(top, 'temporary'));
  t.equal(findFolder({}, 'project').folder, join(top, '.kuorum'), 'up and reset stay with the folder');
  process.env['KUBECONFIG'] = join(top, 'other/kubeconfig');
  t.equal(findFolder({}, 'anywhere').folder, join(top, '.kuorum'));
});
