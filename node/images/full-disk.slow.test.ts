import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';
import { makeImage, named, pointerTo, writeLayout } from './testing/images.ts';
import { startRegistry } from './testing/registry.ts';

const run = promisify(execFile);
const namespaces = process.getuid?.() === 0 ? ['--mount'] : ['--user', '--map-root-user', '--mount'];
const mount = 'mount -t tmpfs -o size=4m tmpfs /mnt';

const cannotMount = await run('unshare', [...namespaces, 'sh', '-c', mount]).then(
  () => false as const,
  () => 'tmpfs cannot be mounted here',
);

void t.test(
  'loading an image onto a full disk reports the cause and leaves nothing behind; smaller images still load',
  { skip: cannotMount },
  async (t) => {
    const root = t.testdir();
    const images = {
      large: makeImage([['base'], [{ path: 'zeros', content: Buffer.alloc(20_000_000) }]]),
      dense: makeImage([['base'], [{ path: 'noise', content: randomBytes(6_000_000) }]]),
      small: makeImage([['base'], ['small']]),
    };
    const paths = Object.keys(images).map((name) => join(root, name));
    for (const [name, image] of Object.entries(images))
      await writeLayout(join(root, name), [pointerTo(image, named(name))], [image]);
    await run('tar', ['-C', join(root, 'dense'), '-cf', join(root, 'dense.tar'), '.']);
    paths.unshift(join(root, 'dense.tar'));
    const registry = await startRegistry();
    t.teardown(() => registry.close());
    registry.putImage('dense', images.dense);
    registry.putImage('small', makeImage([['base'], ['pulled']]));
    const names = ['dense', 'small'].map((tag) => `${registry.host}/app:${tag}`);
    const program = fileURLToPath(new URL('testing/load-image.ts', import.meta.url));
    const load = [process.execPath, program, '/mnt/store', ...paths, ...names];
    const { stdout } = await run('unshare', [...namespaces, 'sh', '-c', `${mount} && exec "$@"`, 'sh', ...load]);
    t.strictSame(stdout.trim().split('\n'), [
      'no-space 0 0 0',
      'no-space 1 0 0',
      'no-space 1 0 0',
      'loaded 2 0 0',
      'no-space 2 0 0',
      'loaded 3 0 0',
    ]);
  },
);

void t.test('an image can be removed from a full disk', { skip: cannotMount }, async (t) => {
  const layout = t.testdir();
  const image = makeImage([['base']]);
  await writeLayout(layout, [pointerTo(image, named('app'))], [image]);
  const kuorum = `${process.execPath} bin/kuorum.cjs image`;
  const script = `${mount} && ${kuorum} load "$1" && { cat /dev/zero > /mnt/filler; ${kuorum} remove app; }`;
  const env = {
    ...process.env,
    HOME: '/mnt',
    XDG_STATE_HOME: '/mnt',
    KUORUM_IMAGES: '/mnt/store',
    KUORUM_NO_BUILD: '1',
  };
  const { stdout } = await run('unshare', [...namespaces, 'sh', '-c', script, 'sh', layout], { env });
  t.match(stdout, /Removed .*app/);
});
