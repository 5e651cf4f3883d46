import { join } from 'node:path';
import t from 'tap';
import { imagesFolder, imagesFolderFault } from './images-folder.ts';

void t.test('imagesFolder returns a per-user folder, unless KUORUM_IMAGES overrides it', (t) => {
  const cases: [string, NodeJS.ProcessEnv, boolean][] = [
    ['/var/lib/kuorum/images', { HOME: '/root', XDG_DATA_HOME: '/data' }, true],
    ['/home/ann/.local/share/kuorum/images', { HOME: '/home/ann' }, false],
    ['/data/kuorum/images', { HOME: '/home/ann', XDG_DATA_HOME: '/data' }, false],
    ['/tmp/images', { HOME: '/home/ann', KUORUM_IMAGES: '/tmp/images' }, false],
    ['/tmp/images', { KUORUM_IMAGES: '/tmp/images' }, true],
  ];
  for (const [expected, environment, isOfRoot] of cases) t.equal(imagesFolder(environment, isOfRoot), expected);
  t.end();
});

void t.test('imagesFolderFault names the variable that moves a store that cannot be created', async (t) => {
  const top = t.testdir({ file: '' });
  t.equal(imagesFolderFault(join(top, 'new', 'images')), undefined);
  t.match(imagesFolderFault(join(top, 'file', 'images')), { text: /file\/images \(ENOTDIR\)$/, mend: /KUORUM_IMAGES/ });
});
