import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { socketIn } from '../../base/net/unix-socket.ts';
import { digestOf } from './digest.ts';
import { ImageStore } from './image-store.ts';
import { makeImage } from './testing/images.ts';
import { startRegistry } from './testing/registry.ts';
import { servePulls } from './pull-socket.ts';

void t.test('an image store pulls images through the balancer, and receives pull errors', async (t) => {
  const root = t.testdir();
  const runDir = join(root, 'run');
  await mkdir(runDir);
  const registry = await startRegistry();
  t.teardown(() => registry.close());
  const image = makeImage([['app']]);
  registry.putImage('latest', image);
  const program = process.argv[1];
  process.argv[1] = fileURLToPath(new URL('../../bin/kuorum.mjs', import.meta.url));
  const pulls = await servePulls({ runDir });
  t.teardown(async () => {
    await pulls.stop();
    process.argv[1] = program ?? '';
  });
  const store = await ImageStore.open(join(root, 'store'), { pullsThrough: socketIn(runDir, 'images') });
  t.equal((await store.pull(`${registry.host}/app`)).id, digestOf(image.config));
  await t.rejects(store.pull(`${registry.host}/app:2`), { code: 'not-found', message: 'manifest unknown' });
  const { execPath } = process;
  process.execPath = join(root, 'removed-node');
  await t.rejects(store.pull(`${registry.host}/app:2`), { code: 'unavailable', message: /removed-node ENOENT/ });
  process.execPath = execPath;
  const cut = await ImageStore.open(join(root, 'store'), { pullsThrough: socketIn(runDir, 'none') });
  await t.rejects(cut.pull(`${registry.host}/app:2`), { code: 'unavailable', message: /cannot reach .*balancer/ });
});
