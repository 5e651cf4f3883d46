import { readdirSync } from 'node:fs';
import t from 'tap';
import { linkFileOf } from '../state/config/machine-table.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { archivesOf, forgetArchives, shareArchive } from './shared-images.ts';

void t.test('an archive is deleted once each of its names was loaded again or removed', async (t) => {
  const dataDir = t.testdir({ 'app.tar': '' });
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir });
  for (const tag of ['app:1', 'app:2']) await shareArchive(layout, `${dataDir}/app.tar`, [tag, 'app:latest']);
  t.equal(archivesOf(layout).length, 2);
  const before = archivesOf(layout);
  forgetArchives(layout, ['app:1'], 0);
  t.strictSame(archivesOf(layout), before, 'an older archive of another machine replaces nothing');
  forgetArchives(layout, ['app:1']);
  t.strictSame(
    archivesOf(layout).map(({ names }) => names),
    [['app:2', 'app:latest']],
  );
  t.equal(readdirSync(linkFileOf(dataDir, 'images')).length, 2);
});
