import { createReadStream, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Host } from '../../cluster/machines/admission.ts';
import { ImageFetcher, archivesOf, forgetArchives } from '../../cluster/machines/shared-images.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { linkFileOf, type Machine } from '../../cluster/state/config/machine-table.ts';
import { layoutOf } from '../../cluster/state/layout/layout.ts';
import { ImageStore } from '../../node/images/image-store.ts';
import { makeImage, named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';
import { loadAndShare } from './share-image.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

void t.test('machines get the same images and names, in any order and through other machines', { skip }, async (t) => {
  const folder = temporaryFolder(t);
  const layoutAt = (name: string) => layoutOf({ ...parseClusterConfig('', 'c'), dataDir: join(folder, name) });
  const own = await ImageStore.open(join(folder, 'own'));
  const share = async (machine: string, file: string, names: readonly string[]): Promise<void> => {
    const images = names.map((name) => makeImage([[file]], { config: { Cmd: [file, name] } }));
    const tagOnly = { annotations: { 'org.opencontainers.image.ref.name': 'v1' } };
    const index = images.map((image, i) => pointerTo(image, names[i] === '' ? tagOnly : named(names[i]!)));
    await writeLayout(join(folder, file), index, images);
    mkdirSync(layoutAt(machine).runDir, { recursive: true });
    await loadAndShare([layoutAt(machine)], { content: join(folder, file) }, ({ content }) => own.load(content));
  };
  await share('a', 'both', ['app:dev', 'db:dev']);
  await share('a', 'tool', ['']);
  await share('b', 'newer', ['app:dev']);

  const link = {
    call: async ({ key }: Machine) => archivesOf(layoutAt(key)),
    open: async ({ key }: Machine, { id }: { id: string }) =>
      createReadStream(linkFileOf(layoutAt(key).dataDir, `images/${id}.tar`)),
  };
  const fetch = async (machine: string, from: readonly string[]): Promise<ImageStore> => {
    process.env['KUORUM_IMAGES'] = join(folder, `images-${machine}`);
    const fetcher = new ImageFetcher({ link, layout: () => layoutAt(machine) } as unknown as Host);
    for (const key of from) await fetcher.fetchFrom({ key } as Machine);
    return ImageStore.open(join(folder, `images-${machine}`));
  };
  /** Machine e gets one archive twice: first without a name that c has removed. */
  const inParts = async (): Promise<ImageStore> => {
    forgetArchives(layoutAt('c'), ['app:dev']);
    await fetch('e', ['c', 'a']);
    return fetch('f', ['e', 'b']);
  };
  for (const store of [own, await fetch('c', ['b', 'a']), await fetch('d', ['c']), await inParts()]) {
    const images = await Promise.all(['app:dev', 'db:dev', 'tool:v1'].map((name) => store.resolve(name)));
    t.strictSame(
      images.map((image) => image?.config.Cmd?.[0]),
      ['newer', 'both', 'tool'],
    );
  }
});
