/** Mounts an image volume below the given folder, and prints its files. The upper layer replaces the folder `data`. */
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { tarOf } from '../../images/testing/archives.ts';
import { rightsOf } from '../../images/unpack-rights.ts';
import { unpackLayer } from '../../images/unpack.ts';
import { withImageVolume } from '../container/image-volumes.ts';
import type { Images } from '../images.ts';

const [folder = ''] = process.argv.slice(2);
const archives = [tarOf({ path: 'data/old' }), tarOf({ path: 'data/.wh..wh..opq' }, { path: 'data/new' })];
const layers: string[] = [];
for (const [i, archive] of archives.entries()) {
  const layer = join(folder, `layer-${i}`);
  await mkdir(layer);
  await unpackLayer(Readable.from([archive]), layer, { ...rightsOf(), unpackedBytesMax: 100_000, entriesMax: 10 });
  layers.push(layer);
}
const images = { resolve: async () => ({ id: 'image', layers }), use: async () => {} } as unknown as Images;
const mount = { containerPath: '/volume', hostPath: '', readonly: true, image: { image: 'image' } };
const { hostPath } = await withImageVolume(mount, 0, { containerId: 'c', folder, images });
process.stdout.write(`${(await readdir(hostPath, { recursive: true })).sort().join(' ')}\n`);
