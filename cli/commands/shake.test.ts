import t from 'tap';
import { recordingPaths } from './shake.ts';

void t.test('each case of shake has a recording of its own', async (t) => {
  const pathOf = recordingPaths('/out');
  const web = 'crash:1:update:pods/default/web';
  const long = web.padEnd(250, 'x');
  const ids = [`${web}:2`, `${web}-2`, `${web}-2.2`, `${web}/status`, `${web}-status`, `${long}a`, `${long}b`];
  const paths = ids.map(pathOf);
  t.equal(paths[0], '/out/crash-1-update-pods-default-web-2.tgz');
  t.equal(new Set(paths).size, ids.length);
  t.strictSame(ids.map(pathOf), paths, 'a case keeps its path');
});
