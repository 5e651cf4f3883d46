import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { digestOf } from './digest.ts';
import { ImageStore } from './image-store.ts';
import { thisPlatform } from './manifest.ts';
import { lastAnswerMs } from './registry/last-answer.ts';
import { indexOf, makeImage, named, pointerTo, writeLayout } from './testing/images.ts';
import { pullsUnderWay } from './pull-progress.ts';
import { hostsFor } from './registry/hosts-file.ts';
import { endpointsOf } from './registry/settings.ts';
import { startRegistry, type TestRegistry } from './testing/registry.ts';
import { loadedIn } from './testing/loaded-in.ts';

interface Setup {
  readonly registry: TestRegistry;
  readonly store: ImageStore;
  readonly root: string;
}

/** `hosts` maps a registry's name to the text of its `hosts.toml`. */
async function setup(t: Test, hosts: Readonly<Record<string, string>> = {}): Promise<Setup> {
  const registry = await startRegistry();
  t.teardown(() => registry.close());
  const files = Object.entries(hosts).map(([name, text]) => [name, { 'hosts.toml': text }] as const);
  const root = t.testdir({ hosts: Object.fromEntries(files) });
  const store = await ImageStore.open(join(root, 'store'), { hostsFolders: [join(root, 'hosts')] });
  return { registry, store, root };
}

const blobRequests = ({ requests }: TestRegistry, digest: string): string[] =>
  requests.filter((line) => line.includes(`/blobs/${digest}`));

void t.test('pull picks this platform’s image from an index, and downloads only missing layers', async (t) => {
  const { registry, store, root } = await setup(t);
  const image = makeImage([['base'], ['app']], { config: { Cmd: ['app'] } });
  const other = makeImage([['other']], { platform: { os: 'linux', architecture: 's390x' } });
  registry.putImage('other', other);
  registry.putImage('plain', image);
  const index = indexOf([
    pointerTo(other, { platform: { os: 'linux', architecture: 's390x' } }),
    pointerTo(image, { platform: thisPlatform() }),
  ]);
  registry.put('v1', index);
  const name = `${registry.host}/team/app`;
  const pulled = await store.pull(`${name}:v1`);
  t.strictSame(pulled.names, [`${name}:v1`]);
  t.strictSame(pulled.digests, [`${name}@${digestOf(index)}`]);
  t.strictSame(pulled.config, { Cmd: ['app'] });
  t.equal(await readFile(join(pulled.layers[1] ?? '', 'app'), 'utf8'), 'app');
  const byDigest = await store.pull(`${name}@${digestOf(image.manifest)}`);
  t.equal(byDigest.id, pulled.id);
  const next = makeImage([['base'], ['next']]);
  registry.putImage('v1', next);
  t.not((await store.pull(`${name}:v1`)).id, pulled.id, 'a pull notices that the tag has moved');
  t.strictSame((await store.resolve(`${name}@${digestOf(index)}`))?.names, [], 'a digest finds the old image');
  t.equal(blobRequests(registry, digestOf(image.layers[0] ?? Buffer.alloc(0))).length, 1);
  t.strictSame(await readdir(join(root, 'store', 'incoming')), []);
  const text = `has no image for linux/${thisPlatform().architecture}: it has linux/s390x`;
  registry.put('foreign', indexOf([pointerTo(other, { platform: { os: 'linux', architecture: 's390x' } })]));
  await t.rejects(store.pull(`${name}:foreign`), { code: 'no-platform', message: text });
  await t.rejects(store.pull(`${name}:absent`), { code: 'not-found', message: 'manifest unknown' });
});

void t.test('a download starts over if the registry refuses to resume it', async (t) => {
  const { registry, store } = await setup(t);
  const image = makeImage([['app']]);
  const [layer = Buffer.alloc(0)] = image.layers;
  registry.putImage('v1', image);
  registry.intercept = ({ headers }, response) => {
    if (headers.range !== undefined) response.writeHead(416).end('no ranges');
    else if (blobRequests(registry, digestOf(layer)).length === 1) response.end(layer.subarray(0, 10));
    return response.writableEnded;
  };
  t.equal((await store.pull(`${registry.host}/app:v1`)).id, digestOf(image.config));
  t.equal(blobRequests(registry, digestOf(layer)).length, 3);
});

void t.test('concurrent pulls download each layer once, even if several images share it', async (t) => {
  const { registry, store, root } = await setup(t);
  const one = makeImage([['base'], ['one']]);
  const two = makeImage([['base'], ['two']]);
  registry.putImage('one', one);
  registry.putImage('two', two);
  // stands in for another process
  const second = await ImageStore.open(join(root, 'store'));
  const pulls = [store, store, second].flatMap((from) =>
    ['one', 'two'].map((tag) => from.pull(`${registry.host}/app:${tag}`)),
  );
  const ids = (await Promise.all(pulls)).map(({ id }) => id);
  t.strictSame(new Set(ids), new Set([digestOf(one.config), digestOf(two.config)]));
  for (const layer of [...one.layers, ...two.layers]) t.equal(blobRequests(registry, digestOf(layer)).length, 1);
});

/** Starts a pull of `app:dev`, whose layer arrives when the caller says so. */
async function slowPull(registry: TestRegistry, store: ImageStore, file: string) {
  const image = makeImage([[file]]);
  const layer = image.layers[0]!;
  registry.putImage('dev', image);
  const asked = Promise.withResolvers<ServerResponse>();
  const { intercept } = registry;
  registry.intercept = (request, response) => {
    if (!request.url!.endsWith(digestOf(layer))) return intercept(request, response);
    asked.resolve(response);
    return true;
  };
  const pull = store.pull(`${registry.host}/app:dev`);
  const response = await asked.promise;
  await sleep(5); // the next pull begins in a later millisecond
  const finish = () => {
    response.end(layer);
    return pull;
  };
  return { id: digestOf(image.config), finish };
}

void t.test('the pull that began last names the image, in whatever order the pulls end', async (t) => {
  for (const order of ['012', '021', '102', '120', '201', '210']) {
    await t.test(order, async (t) => {
      const { registry, store } = await setup(t);
      const pulls = [];
      for (const file of ['a', 'b', 'c'])
        pulls.push(await slowPull(registry, await ImageStore.open(store.folder), file));
      for (const i of order) t.equal((await pulls[Number(i)]!.finish()).id, pulls[Number(i)]!.id);
      t.equal((await store.resolve(`${registry.host}/app:dev`))?.id, pulls[2]!.id);
    });
  }
});

void t.test('a slow pull does not undo the rollback of its tag', async (t) => {
  const { registry, store } = await setup(t);
  const name = `${registry.host}/app:dev`;
  const good = makeImage([['good']]);
  registry.putImage('dev', good);
  await store.pull(name);
  const bad = await slowPull(registry, await ImageStore.open(store.folder), 'bad');
  registry.putImage('dev', good);
  await store.pull(name);
  await bad.finish();
  t.equal((await store.resolve(name))?.id, digestOf(good.config));
});

void t.test('a pull that joins a slow one gets what the tag names by then', async (t) => {
  const { registry, store } = await setup(t);
  const old = await slowPull(registry, store, 'old');
  const image = makeImage([['new']]);
  registry.putImage('dev', image);
  const pulls = [1, 2, 3].map(() => store.pull(`${registry.host}/app:dev`));
  await old.finish();
  for (const { id } of await Promise.all(pulls)) t.equal(id, digestOf(image.config));
  t.equal(registry.requests.filter((line) => line === 'GET /v2/app/manifests/dev').length, 2);
});

void t.test('neither a slow pull nor one that waits for it replaces an image that is loaded meanwhile', async (t) => {
  const { registry, store, root } = await setup(t);
  const name = `${registry.host}/app:dev`;
  const old = await slowPull(registry, store, 'old');
  const waiting = store.pull(name);
  const image = makeImage([['loaded']]);
  await writeLayout(join(root, 'layout'), [pointerTo(image, named(name))], [image]);
  const [loaded] = await store.load(join(root, 'layout'));
  await Promise.all([old.finish(), waiting]);
  t.equal((await store.resolve(name))?.id, loaded!.id);
});

void t.test('a pull holds no lease when it ends, so its process may exit', async (t) => {
  const { registry, store } = await setup(t);
  registry.putImage('v1', makeImage([['app']]));
  for (const round of ['first', 'unchanged']) {
    await store.pull(`${registry.host}/app:v1`);
    t.strictSame(readdirSync(join(store.folder, 'leases')), [], round);
  }
});

void t.test('a download continues after a broken connection', async (t) => {
  const { registry, store } = await setup(t);
  const image = makeImage([[{ path: 'big', content: randomBytes(300_000).toString('hex') }]]);
  registry.putImage('latest', image);
  const layer = image.layers[0] ?? Buffer.alloc(0);
  const ranges: string[] = [];
  registry.intercept = ({ url = '', headers }, response) => {
    if (!url.includes(digestOf(layer))) return false;
    ranges.push(headers.range ?? 'all');
    if (ranges.length > 3) return false;
    const from = Number(/\d+/.exec(headers.range ?? '0')?.[0]);
    response.writeHead(from > 0 ? 206 : 200, {
      'content-length': layer.length - from,
      'content-range': `bytes ${from}-${layer.length - 1}/${layer.length}`,
    });
    response.write(layer.subarray(from, from + 50_000), () => setTimeout(() => response.destroy(), 100));
    return true;
  };
  await store.pull(`${registry.host}/app`);
  // the exact offsets vary, because a slow client may lose the last bytes before the connection breaks
  const offsets = ranges.map((range) => Number(/\d+/.exec(range)?.[0] ?? 0));
  t.equal(offsets.length, 4);
  t.strictSame(
    offsets,
    offsets.toSorted((a, b) => a - b),
  );
  t.ok((offsets.at(-1) ?? 0) > 0, `continued at ${offsets.join()}`);
  t.equal((await loadedIn(store)).length, 1);
});

void t.test('a later pull resumes an aborted download', async (t) => {
  const { registry, store, root } = await setup(t);
  const image = makeImage([[{ path: 'big', content: randomBytes(100_000).toString('hex') }]]);
  registry.putImage('latest', image);
  const layer = image.layers[0] ?? Buffer.alloc(0);
  const ranges: (string | undefined)[] = [];
  registry.intercept = ({ url = '', headers }, response) => {
    if (!url.includes(digestOf(layer))) return false;
    ranges.push(headers.range);
    if (headers.range !== undefined) return response.destroy() !== undefined;
    response.writeHead(200, { 'content-length': layer.length });
    response.write(layer.subarray(0, 50_000), () => setTimeout(() => response.destroy(), 100));
    return true;
  };
  await t.rejects(store.pull(`${registry.host}/app`), { code: 'unavailable' });
  registry.intercept = ({ headers }) => ranges.push(headers.range) === 0;
  ranges.length = 0;
  const later = await ImageStore.open(join(root, 'store'));
  await later.pull(`${registry.host}/app`);
  t.match(ranges.at(-1), /^bytes=[1-9]\d*-$/);
});

void t.test('content with a wrong digest or size is refused', async (t) => {
  const { registry, store, root } = await setup(t);
  const image = makeImage([['app']]);
  const [layer = Buffer.alloc(0)] = image.layers;
  const corrupt = { same: Buffer.alloc(layer.length, 1), longer: Buffer.concat([layer, layer]) };
  for (const [name, bytes] of Object.entries(corrupt)) {
    registry.putImage('latest', image);
    registry.blobs.set(digestOf(layer), bytes);
    await t.rejects(store.pull(`${registry.host}/app`), { code: 'invalid', message: digestOf(layer) }, name);
  }
  registry.putImage('latest', image);
  registry.blobs.set(digestOf(image.config), Buffer.from('{}'));
  await t.rejects(store.pull(`${registry.host}/app`), { code: 'invalid', message: digestOf(image.config) }, 'config');
  registry.putImage(digestOf(image.manifest), makeImage([['else']]));
  await t.rejects(store.pull(`${registry.host}/app@${digestOf(image.manifest)}`), { code: 'invalid' }, 'manifest');
  for (const name of ['layers', 'incoming']) t.strictSame(await readdir(join(root, 'store', name)), []);
  registry.putImage('latest', image);
  await store.pull(`${registry.host}/app`);
});

void t.test('pull exchanges its credentials for a token, and sends neither to another host', async (t) => {
  const { registry, store } = await setup(t);
  const storage = await startRegistry();
  t.teardown(() => storage.close());
  const image = makeImage([['secret']]);
  registry.putImage('latest', image);
  storage.putImage('latest', image);
  const auth = { username: 'ann', password: 's:cret' };
  const basic = `Basic ${Buffer.from('ann:s:cret').toString('base64')}`;
  const asked: string[] = [];
  registry.intercept = ({ url = '', headers }, response) => {
    if (url.startsWith('/token')) {
      asked.push(url);
      response.writeHead(headers.authorization === basic ? 200 : 401).end('{"access_token":"good"}');
    } else if (headers.authorization !== 'Bearer good') {
      const realm = `Bearer realm="http://${registry.host}/token",service="tests",scope="repository:app:pull"`;
      response.writeHead(401, { 'www-authenticate': realm }).end();
    } else if (url.includes('/blobs/')) {
      response.writeHead(307, { location: `http://${storage.host}${url}` }).end();
    } else return false;
    return true;
  };
  await t.rejects(store.pull(`${registry.host}/app`), { code: 'unauthorized' });
  await t.rejects(store.pull(`${registry.host}/app`, { username: 'ann', password: 'wrong' }), { code: 'unauthorized' });
  asked.length = 0;
  await store.pull(`${registry.host}/app`, auth);
  t.strictSame(asked, ['/token?service=tests&scope=repository%3Aapp%3Apull'], 'one token for all requests');
  t.equal(storage.requests.length, 2);
  t.notMatch(storage.requests.join(), /Bearer|Basic/);
  await t.rejects(
    store.pull(`${registry.host}/app`),
    { code: 'unauthorized' },
    'a pull needs credentials even if the image is present',
  );
});

void t.test('pull supports basic authentication, with a username and password or an encoded auth field', async (t) => {
  const { registry, store } = await setup(t);
  registry.putImage('latest', makeImage([['secret']]));
  const encoded = Buffer.from('ann:secret').toString('base64');
  registry.intercept = ({ headers }, response) => {
    if (headers.authorization === `Basic ${encoded}`) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="tests"' }).end();
    return true;
  };
  await store.pull(`${registry.host}/app`, { username: 'ann', password: 'secret' });
  await store.pull(`${registry.host}/app`, { auth: encoded });
  await t.rejects(store.pull(`${registry.host}/app`, { auth: 'x' }), { code: 'unauthorized' });
});

void t.test('pull tries the mirrors first, without credentials, and then the registry', async (t) => {
  const mirror = await startRegistry();
  t.teardown(() => mirror.close());
  const down = await startRegistry();
  t.teardown(() => down.close());
  down.intercept = ({ socket }) => socket.destroy() !== undefined;
  const hosts = `[host."http://${down.host}"]
  capabilities = ["pull", "resolve"]
[host."http://${mirror.host}/"]
`;
  const { registry, store } = await setup(t, { _default: hosts });
  const image = makeImage([['app']]);
  mirror.putImage('1', image);
  const pulled = await store.pull(`${registry.host}/app:1`, { username: 'ann', password: 'secret' });
  t.strictSame(pulled.names, [`${registry.host}/app:1`]);
  t.strictSame(registry.requests, []);
  t.equal(down.requests.length, 1);
  t.notMatch(mirror.requests.join(), /Basic/);
  registry.putImage('2', image);
  await store.pull(`${registry.host}/app:2`);
  t.match(mirror.requests.at(-1), '/v2/app/manifests/2');
});

void t.test('requests to a busy registry are repeated, and finally fail as unavailable', async (t) => {
  const { registry, store } = await setup(t);
  registry.putImage('latest', makeImage([['app']]));
  let failures = 2;
  const busy = (_: IncomingMessage, response: ServerResponse): boolean => {
    if (failures-- <= 0) return false;
    response.writeHead(failures % 2 === 0 ? 503 : 429, { 'retry-after': '0.01' }).end();
    return true;
  };
  registry.intercept = busy;
  await store.pull(`${registry.host}/app`);
  failures = Infinity;
  const message = /status \d+; cannot reach .*: it does not use TLS$/;
  await t.rejects(store.pull(`${registry.host}/app`), { code: 'unavailable', message });
});

void t.test('plain HTTP is used only for this machine and for configured registries', async (t) => {
  const { registry, store, root } = await setup(t, { 'plain.test': 'server = "http://plain.test"' });
  registry.intercept = (_, response) => {
    response.writeHead(302, { location: 'ftp://127.0.0.1/x' }).end();
    return true;
  };
  await t.rejects(store.pull(`${registry.host}/app`), { code: 'invalid', message: 'refusing ftp:' });
  const addresses = async (registry: string): Promise<string[]> =>
    endpointsOf({ registry, digest: undefined }, await hostsFor(registry, [join(root, 'hosts')])).map(
      ({ base, allowsPlainHttp }) => `${base.href} ${allowsPlainHttp}`,
    );
  t.strictSame(await addresses('docker.io'), ['https://registry-1.docker.io/v2/ false']);
  t.strictSame(await addresses('127.evil.test'), ['https://127.evil.test/v2/ false']);
  t.strictSame(await addresses('plain.test'), ['http://plain.test/v2/ true']);
  t.strictSame(await addresses('localhost:5000'), [
    'http://localhost:5000/v2/ true',
    'https://localhost:5000/v2/ true',
  ]);
});

void t.test('a pull records when a registry last answered, even if the image was not found', async (t) => {
  const { registry, store, root } = await setup(t);
  const folder = join(root, 'store');
  registry.intercept = (_request, response) => {
    response.writeHead(503).end();
    return true;
  };
  await t.rejects(store.pull(`${registry.host}/app:1`), { code: 'unavailable' });
  t.equal(lastAnswerMs(folder), 0, 'a 503 from a gateway does not count as an answer');
  registry.intercept = () => false;
  await t.rejects(store.pull(`${registry.host}/app:1`), { code: 'not-found' });
  t.ok(lastAnswerMs(folder) > 0);
});

void t.test('pull uses a saved login, and still gets public images if the login is rejected', async (t) => {
  const { registry, store, root } = await setup(t);
  registry.putImage('private', makeImage([['private']]));
  registry.putImage('public', makeImage([['public']]));
  const encoded = Buffer.from('ann:secret').toString('base64');
  registry.intercept = ({ url = '', headers }, response) => {
    const { authorization } = headers;
    const isAllowed = authorization === undefined ? url.includes('public') : authorization === `Basic ${encoded}`;
    if (isAllowed || url.includes('/blobs/')) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="tests"' }).end();
    return true;
  };
  const before = process.env['DOCKER_CONFIG'];
  process.env['DOCKER_CONFIG'] = root;
  t.teardown(() => {
    if (before === undefined) delete process.env['DOCKER_CONFIG'];
    else process.env['DOCKER_CONFIG'] = before;
  });
  const keep = (auth: string): Promise<void> =>
    writeFile(join(root, 'config.json'), JSON.stringify({ auths: { [registry.host]: { auth } } }));
  await keep(encoded);
  await store.pull(`${registry.host}/app:private`);
  await keep('b2xkOm9sZA==');
  await store.pull(`${registry.host}/app:public`);
  const message = /\(with the login in .*config\.json\)/;
  await t.rejects(store.pull(`${registry.host}/app:private`), { code: 'unauthorized', message });
});

void t.test('other processes see the progress of a pull', async (t) => {
  const { registry, store, root } = await setup(t);
  registry.putImage('one', makeImage([['base']]));
  await store.pull(`${registry.host}/app:one`);
  const image = makeImage([['base'], [{ path: 'big', content: randomBytes(100_000).toString('hex') }]]);
  registry.putImage('two', image);
  const layer = image.layers[1] ?? Buffer.alloc(0);
  let finish = (): void => {};
  registry.intercept = ({ url = '' }, response) => {
    if (!url.includes(digestOf(layer))) return false;
    response.writeHead(200, { 'content-length': layer.length });
    response.write(layer.subarray(0, 50_000));
    finish = () => void response.end(layer.subarray(50_000));
    return true;
  };
  const pull = store.pull(`${registry.host}/app:two`);
  const expected = [{ name: `${registry.host}/app:two`, receivedBytes: 50_000, totalBytes: layer.length }];
  const seen = async (): Promise<string> => JSON.stringify(await pullsUnderWay(join(root, 'store')));
  await eventually('the partial download is reported', async () => (await seen()) === JSON.stringify(expected));
  finish();
  await pull;
  t.strictSame(await pullsUnderWay(join(root, 'store')), []);
});

void t.test('invalid answers end a pull with a reason, and leave no files behind', async (t) => {
  const { registry, store, root } = await setup(t);
  const digest = `sha256:${'a'.repeat(64)}`;
  const cases: Readonly<Record<string, [string | Buffer, { code: string; message: RegExp }]>> = {
    'a captive portal page': ['<html>Please log in</html>', { code: 'invalid', message: /the manifest is not JSON/ }],
    nothing: ['', { code: 'invalid', message: /the manifest is not JSON/ }],
    null: ['null', { code: 'invalid', message: /not an object/ }],
    'another document': ['{"name":"app"}', { code: 'invalid', message: /does not describe an image/ }],
    'an empty index': ['{"manifests":[]}', { code: 'no-platform', message: /it has none at all/ }],
    'a layer without a size': [
      `{"config":{"digest":"${digest}","size":2},"layers":[{"digest":"${digest}"}]}`,
      { code: 'invalid', message: /no size/ },
    ],
    'a path as digest': [
      '{"config":{"digest":"sha256:../../etc/passwd","size":2},"layers":[]}',
      { code: 'invalid', message: /without a sha256 digest/ },
    ],
    'an oversized manifest': [
      Buffer.alloc(5_000_000, ' '),
      { code: 'too-large', message: /the manifest has more than/ },
    ],
  };
  for (const [name, [answer, expected]] of Object.entries(cases)) {
    registry.intercept = (_, response) => Boolean(response.writeHead(200).end(answer));
    await t.rejects(store.pull(`${registry.host}/app`), expected, name);
  }
  for (const folder of ['layers', 'incoming', 'names', 'leases']) {
    t.strictSame(await readdir(join(root, 'store', folder)), [], folder);
  }
});
