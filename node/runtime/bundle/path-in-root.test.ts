import { mkdir, symlink, writeFile } from 'node:fs/promises';
import t from 'tap';
import { pathInRoot, textInRoot } from './path-in-root.ts';

void t.test('symlinks in an image cannot escape its root', async (t) => {
  const root = t.testdir({ etc: {}, secret: 'inside' });
  await symlink('/secret', `${root}/etc/absolute`);
  await symlink('../../../../../secret', `${root}/etc/relative`);
  await symlink('loop', `${root}/loop`);
  await mkdir(`${root}/usr`);
  await symlink('/etc', `${root}/usr/etc`);
  await writeFile(`${root}/etc/passwd`, 'p');
  for (const name of ['/etc/absolute', 'etc/relative', '/usr/etc/absolute', '/../secret']) {
    t.equal(await pathInRoot(root, name), `${root}/secret`, name);
    t.equal(await textInRoot(root, name), 'inside', name);
  }
  t.equal(await textInRoot(root, '/etc/none'), '');
  t.equal(await textInRoot(root, '/etc/passwd/none'), '');
  await t.rejects(pathInRoot(root, '/loop'), { message: 'too many symbolic links in /loop' });
});
