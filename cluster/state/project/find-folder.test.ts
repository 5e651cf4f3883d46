import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { environmentFor, findFolder } from './find-folder.ts';

void t.test(
  "a command's own cluster comes before the folder's, unless it changes KUBECONFIG or the project",
  async (t) => {
    const cluster = () => ({ 'cluster.json': '{}', kubeconfig: '' });
    const top = realpathSync(
      t.testdir({
        '.kuorum': cluster(),
        temporary: cluster(),
        other: cluster(),
        project: { '.kuorum': cluster() },
        tests: {},
      }),
    );
    t.chdir(top);
    Object.assign(process.env, environmentFor(join(top, 'temporary/kubeconfig')));
    t.equal(findFolder({}, 'anywhere').folder, join(top, 'temporary'));
    t.throws(() => findFolder({}, 'project'), /not on the temporary one/, 'reset deletes neither');
    for (const [begunIn, runsIn] of [
      ['.', 'tests'],
      ['tests', 'tests'],
      ['tests', '.'],
    ] as const) {
      process.chdir(join(top, begunIn));
      Object.assign(process.env, environmentFor(join(top, 'temporary/kubeconfig')));
      process.chdir(join(top, runsIn));
      t.equal(findFolder({}, 'anywhere').folder, join(top, 'temporary'));
      t.throws(() => findFolder({}, 'project'), /not on the temporary one/, `${begunIn}, then ${runsIn}`);
    }
    process.env['KUBECONFIG'] += ':/more';
    t.throws(() => findFolder({}, 'project'), /not on the temporary one/, 'with a longer KUBECONFIG');
    process.chdir('project');
    t.equal(findFolder({}, 'anywhere').folder, join(top, 'project/.kuorum'));
    process.chdir(top);
    process.env['KUBECONFIG'] = join(top, 'other/kubeconfig');
    t.equal(findFolder({}, 'anywhere').folder, join(top, '.kuorum'));
  },
);
