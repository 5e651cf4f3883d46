import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { noexecFault } from './node-folders.ts';

void t.test('noexecFault judges the innermost mount of the data folder, and follows symlinks', async (t) => {
  const top = realpathSync(t.testdir({ home: { disk: {} }, link: t.fixture('symlink', 'home') }));
  const mountinfo = `3 2 0:3 / ${top}/home/disk rw - ext4 /dev/c rw
2 1 0:2 / ${top}/home rw,nosuid,noexec - ext4 /dev/b rw
1 0 0:1 / / rw - ext4 /dev/a rw`;
  const faultIn = (folder: string) => noexecFault(join(top, folder, 'not-created'), mountinfo);
  for (const folder of ['home', 'link'])
    t.match(faultIn(folder), { text: `${top}/home, which is mounted noexec`, mend: /remount,exec .*--data-dir$/ });
  for (const folder of ['home/disk', 'home2']) t.equal(faultIn(folder), undefined);
});
