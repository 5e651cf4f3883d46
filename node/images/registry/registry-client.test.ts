import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import t from 'tap';
import type { Test } from 'tap';
import { digestOf } from '../digest.ts';
import { ImageStore } from '../image-store.ts';
import { makeImage } from '../testing/images.ts';
import { startRegistry, type TestRegistry } from '../testing/registry.ts';
import { trustedAuthorities } from './authorities.ts';
import { download } from './download.ts';
import { TestCa } from '../../../testing/certificates.ts';

const image = makeImage([['app']]);

async function registryWithImage(t: Test, tls?: Parameters<typeof startRegistry>[0]): Promise<TestRegistry> {
  const registry = await startRegistry(tls);
  t.teardown(() => registry.close());
  registry.putImage('latest', image);
  return registry;
}
const storeIn = (t: Test): Promise<ImageStore> => ImageStore.open(t.testdir(), { hostsFolders: [] });

void t.test('pulling a stored image needs only HEAD, but also works if the registry refuses HEAD', async (t) => {
  const registry = await registryWithImage(t);
  const store = await storeIn(t);
  const name = `${registry.host}/app`;
  const { id } = await store.pull(name);
  registry.putImage('same', image);
  registry.requests.length = 0;
  await store.pull(name);
  t.strictSame((await store.pull(`${name}:same`)).names, [`${name}:latest`, `${name}:same`]);
  t.strictSame(registry.requests, ['HEAD /v2/app/manifests/latest', 'HEAD /v2/app/manifests/same']);
  registry.intercept = ({ method }, response) => method === 'HEAD' && response.writeHead(405).end() !== undefined;
  t.equal((await store.pull(name)).id, id);
});

void t.test('a pull answers the best of several challenges, in any order', async (t) => {
  const registry = await registryWithImage(t);
  const store = await storeIn(t);
  const bearer = `Bearer realm="http://${registry.host}/token"`;
  for (const [challenges, wanted, auth] of [
    [['Basic realm="a"', bearer], 'Bearer good', undefined],
    [['Negotiate', 'basic realm="a"'], `Basic ${btoa('ann:a')}`, { username: 'ann', password: 'a' }],
  ] as const) {
    registry.intercept = ({ url = '', headers }, response) => {
      if (headers.authorization === wanted) return false;
      if (url.startsWith('/token')) response.end('{"token":"good"}');
      else response.writeHead(401, { 'www-authenticate': [...challenges] }).end();
      return true;
    };
    await t.resolves(store.pull(`${registry.host}/app`, auth), wanted);
  }
});

void t.test('the target of a redirect is sent its own token, and not the pull’s credentials', async (t) => {
  const gateway = await registryWithImage(t);
  const registry = await registryWithImage(t);
  const store = await storeIn(t);
  gateway.intercept = ({ url, headers }, response) => {
    if (headers.authorization === undefined) response.writeHead(401, { 'www-authenticate': 'Basic realm="a"' }).end();
    else response.writeHead(307, { location: `http://${registry.host}${url}` }).end();
    return true;
  };
  registry.intercept = ({ url = '', headers }, response) => {
    if (headers.authorization === 'Bearer good') return false;
    if (url.startsWith('/token')) response.end('{"token":"good"}');
    else response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${registry.host}/token"` }).end();
    return true;
  };
  t.equal((await store.pull(`${gateway.host}/app`, { username: 'ann', password: 'a' })).id, digestOf(image.config));
  t.notMatch(registry.requests.join(), /Basic/);
  t.notMatch(gateway.requests.join(), /Bearer/);
});

void t.test('a registry’s certificate chain may end at a trusted certificate that is not a root CA', async (t) => {
  const ca = await TestCa.make();
  const pair = await ca.issue('CN=registry');
  const { host } = await registryWithImage(t, pair);
  const server = `server = "https://${host}"\n`;
  const root = t.testdir({
    trusted: { 'own.crt': pair.cert },
    without: { [host]: { 'hosts.toml': server } },
    with: { [host]: { 'hosts.toml': `${server}ca = "own.crt"`, 'own.crt': pair.cert } },
  });
  const pull = async (hosts: string) =>
    (await ImageStore.open(join(root, 'store'), { hostsFolders: [join(root, hosts)] })).pull(`${host}/app`);
  await t.rejects(pull('without'), { message: /certificate/ });
  t.equal((await pull('with')).id, digestOf(image.config));
  t.ok(trustedAuthorities({ SSL_CERT_DIR: `${root}/none:${root}/trusted` }).includes(pair.cert), 'SSL_CERT_DIR');
});

void t.test('a download gives up on a registry that keeps ending its responses early', async (t) => {
  const folder = t.testdir();
  const blob = { mediaType: '', digest: digestOf(Buffer.from('blob')), size: 4 };
  const fetched = (name: string, statusCode: number) => {
    let requests = 0;
    const answer = async (_: string, from: number) => {
      if (++requests > 12) throw new Error('endless');
      const body = Readable.from([Buffer.alloc(statusCode === 206 ? 2 : 1 + (requests % 2))]);
      return { statusCode, headers: { 'content-range': `bytes ${from}-` }, body };
    };
    return download({ blob: answer } as never, blob, join(folder, name), () => {});
  };
  await t.rejects(fetched('ignores-ranges', 200), /ended early/);
  await t.rejects(fetched('wrong-content', 206), /does not match/);
});

const skip = process.platform !== 'linux' && 'needs /proc';
void t.test('trustedAuthorities throws after an I/O error, because its result is cached', { skip }, async (t) => {
  t.throws(() => trustedAuthorities({ SSL_CERT_FILE: '/proc/self/mem' }), { code: 'unavailable', message: /EIO/ });
  t.doesNotThrow(() => trustedAuthorities({ SSL_CERT_DIR: t.testdir({ folder: {} }) }));
});

void t.test('a download closes its file and its response, whichever step fails', { skip }, async (t) => {
  const folder = t.testdir({ 1: 'b', 2: 'b', 3: 'b' });
  const blob = { mediaType: '', digest: digestOf(Buffer.from('blob')), size: 4 };
  const isOpen = (path: string): boolean =>
    readdirSync('/proc/self/fd').some((fd) => {
      try {
        return readlinkSync(`/proc/self/fd/${fd}`).startsWith(path);
      } catch {
        return false; // the descriptor of the listing itself
      }
    });
  for (const [i, step] of ['resuming', 'restarting', 'appending'].entries()) {
    const body = new Readable({ read: () => void body.push('b') });
    let isAsked = false;
    const answer = async () => ((isAsked = true), { statusCode: 200, headers: {}, body });
    let steps = 0;
    const onBytes = (): void => {
      if (steps++ === i) throw new Error(step);
    };
    const path = join(folder, String(i + 1));
    await t.rejects(download({ blob: answer } as never, blob, path, onBytes), new Error(step));
    t.notOk(isOpen(path), step);
    t.equal(body.destroyed, isAsked, step);
  }
});
