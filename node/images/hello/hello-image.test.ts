import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { freePort } from '../../../testing/ports.ts';
import { ImageStore } from '../image-store.ts';
import { parseReference } from '../reference.ts';
import { makeImage, named, pointerTo, writeLayout } from '../testing/images.ts';
import { helloImage } from './hello-image.ts';
import { librariesIn, machineFiles } from './machine-files.ts';

void t.test('kuorum.dev/hello is in every image store, even after remove or prune', async (t) => {
  const store = await ImageStore.open(join(t.testdir(), 'store'), { nodeName: 'node-7' });
  const names = async (): Promise<string[]> => (await store.list()).flatMap((image) => image.names);
  t.strictSame(await names(), ['kuorum.dev/hello:latest']);
  await store.remove('kuorum.dev/hello');
  t.match(await store.resolve('kuorum.dev/hello'), { isBuiltIn: true, config: { Env: /NODE_NAME=node-7/ } });
  t.strictSame(await store.prune({ all: true }), []);
  t.match((await machineFiles())[0], { source: process.execPath });
  t.strictSame((await store.pull('kuorum.dev/hello:v2')).names, ['kuorum.dev/hello:v2']);
  t.hasStrict(await store.prune({ all: true }), [{ names: ['kuorum.dev/hello:v2'] }], 'prune removes other tags');
  t.equal(await store.resolve('kuorum.dev/other'), undefined);
  await t.rejects(store.pull('kuorum.dev/other'), { code: 'not-found', message: /the only image/ });
});

void t.test('the id of kuorum.dev/hello does not depend on how a bundle was compiled', async (t) => {
  const outfile = join(t.testdir(), 'bundle.cjs');
  const entryPoints = ['node/images/hello/hello-image.ts'];
  await build({ entryPoints, outfile, bundle: true, minify: true, platform: 'node' });
  const bundled = createRequire(outfile)(outfile) as { helloImage: typeof helloImage };
  const reference = parseReference('kuorum.dev/hello');
  t.equal(bundled.helloImage(reference).id, helloImage(reference).id);
});

void t.test('a loaded image with the name and label of kuorum.dev/hello does not count as built in', async (t) => {
  const root = t.testdir();
  const image = makeImage([['app']], { config: { Labels: { 'dev.kuorum.hello': 'latest' } } });
  await writeLayout(join(root, 'layout'), [pointerTo(image, named('kuorum.dev/hello:latest'))], [image]);
  const store = await ImageStore.open(join(root, 'store'));
  const [loaded] = await store.load(join(root, 'layout'));
  t.match(loaded, { isBuiltIn: false });
  t.match(await store.resolve('kuorum.dev/hello'), { isBuiltIn: true });
});

void t.test('the hello program answers in plain text, and with HTML to browsers', async (t) => {
  const root = t.testdir();
  const store = await ImageStore.open(join(root, 'store'));
  const image = await store.resolve('kuorum.dev/hello');
  const port = await freePort();
  const env = { ...process.env, PORT: `${port}`, POD_NAME: 'web-<1>', NODE_NAME: 'n', HELLO_IMAGE: 'kuorum.dev/hello' };
  const child = spawn(process.execPath, [join(image?.layers[0] ?? '', 'hello.cjs')], { env, stdio: 'ignore' });
  const ended = once(child, 'exit');
  const get = (accept: string): Promise<string> =>
    fetch(`http://127.0.0.1:${port}/`, { headers: { accept } }).then(
      (answer) => answer.text(),
      () => '',
    );
  await eventually('it answers', async () => (await get('*/*')) !== '');
  t.equal(await get('*/*'), 'Hello from pod web-<1>\nnode:  n\nimage: kuorum.dev/hello\n');
  t.match(await get('text/html,*/*'), /<dd>web-&#60;1&#62;<\/dd>/);
  child.kill();
  t.strictSame(await ended, [0, null]);
});

void t.test('librariesIn reads ldd’s output for several programs', (t) => {
  const output = `/usr/bin/node:
\tlinux-vdso.so.1 (0x00007f3d64ac2000)
\tlibm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x00007f3d64720000)
\tlibuv.so.1 => /opt/node/bin/../lib/libuv.so.1 (0x00007f3d64720000)
\tlibnone.so => not found
\t/lib64/ld-linux-x86-64.so.2 (0x00007f3d64ac4000)
/bin/sh:
\tlibm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x00007f3d64720000)
/bin/busybox:
\tnot a dynamic executable
`;
  t.strictSame(librariesIn(output), [
    '/lib/x86_64-linux-gnu/libm.so.6',
    '/opt/node/lib/libuv.so.1',
    '/lib64/ld-linux-x86-64.so.2',
  ]);
  t.end();
});
