import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import bcrypt from 'bcrypt';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { freePort } from '../../testing/ports.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { digestOf } from './digest.ts';
import { ImageStore } from './image-store.ts';
import { makeImage, ociManifest } from './testing/images.ts';

const login = { username: 'ann', password: 'secret' };
const authorization = `Basic ${Buffer.from('ann:secret').toString('base64')}`;

void t.test('pull works with Docker’s own registry', { skip: skipUnlessInstalled('docker-registry') }, async (t) => {
  const folder = t.testdir();
  const port = await freePort();
  await writeFile(join(folder, 'users'), `ann:${await bcrypt.hash('secret', 4)}\n`);
  const settings = {
    version: 0.1,
    storage: { filesystem: { rootdirectory: join(folder, 'data') } },
    http: { addr: `127.0.0.1:${port}` },
    auth: { htpasswd: { realm: 'tests', path: join(folder, 'users') } },
  };
  await writeFile(join(folder, 'config.yml'), JSON.stringify(settings));
  const registry = spawn(findPeer('docker-registry') ?? '', ['serve', join(folder, 'config.yml')], { stdio: 'ignore' });
  const ended = once(registry, 'exit');
  t.teardown(async () => {
    registry.kill();
    await ended;
  });
  const base = `http://127.0.0.1:${port}/v2/`;
  const answers = (): Promise<boolean> =>
    fetch(base).then(
      ({ status }) => status === 401,
      () => false,
    );
  await eventually('the registry answers', answers);

  const image = makeImage([['base'], ['app']], { config: { Cmd: ['app'] } });
  for (const [digest, bytes] of image.blobs) {
    const started = await fetch(`${base}team/app/blobs/uploads/`, { method: 'POST', headers: { authorization } });
    const target = new URL(started.headers.get('location') ?? '', base);
    target.searchParams.set('digest', digest);
    const stored = await fetch(target, { method: 'PUT', headers: { authorization }, body: new Uint8Array(bytes) });
    t.equal(stored.status, 201);
  }
  const headers = { authorization, 'content-type': ociManifest };
  const body = new Uint8Array(image.manifest);
  t.equal((await fetch(`${base}team/app/manifests/1`, { method: 'PUT', headers, body })).status, 201);

  const store = await ImageStore.open(join(folder, 'store'));
  const name = `127.0.0.1:${port}/team/app`;
  const pulled = await store.pull(`${name}:1`, login);
  t.equal(pulled.id, digestOf(image.config));
  t.strictSame(pulled.digests, [`${name}@${digestOf(image.manifest)}`]);
  await t.rejects(store.pull(`${name}:1`), { code: 'unauthorized' });
  await t.rejects(store.pull(`${name}:2`, login), { code: 'not-found' });
});
