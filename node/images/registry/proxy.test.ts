import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { createCa, issueCertificate } from '../../../base/crypto/certificate.ts';
import { digestOf } from '../digest.ts';
import { ImageStore } from '../image-store.ts';
import { makeImage } from '../testing/images.ts';
import { startRegistry } from '../testing/registry.ts';
import { proxyFor } from './proxy-settings.ts';

/** Starts a CONNECT proxy that connects to `port` on this machine, whichever host the client requests. */
async function startProxy(t: Test, port: () => number): Promise<{ address: string; targets: string[] }> {
  const targets: string[] = [];
  const proxy = createServer();
  proxy.on('connect', ({ url = '' }, socket) => {
    targets.push(url);
    const target = connect(port(), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
      target.pipe(socket).pipe(target);
    });
    for (const side of [socket, target]) side.on('error', () => {});
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    proxy.closeAllConnections();
    return new Promise((resolve) => proxy.close(resolve));
  });
  return { address: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, targets };
}

void t.test('pulls go through HTTPS_PROXY and trust the CAs of the machine and of hosts.toml', async (t) => {
  const ca = await createCa('company', 2);
  const subject = { commonName: 'registry.test', names: ['registry.test'], usages: ['server'] } as const;
  const pair = await issueCertificate(ca, subject, 1);
  const registry = await startRegistry(pair);
  t.teardown(() => registry.close());
  const image = makeImage([['app']]);
  registry.putImage('latest', image);
  const proxy = await startProxy(t, () => Number(registry.host.split(':')[1]));
  const names = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy', 'NO_PROXY', 'no_proxy'] as const;
  const before = names.map((name) => process.env[name]);
  for (const name of names) delete process.env[name];
  process.env['HTTPS_PROXY'] = proxy.address.replace('http://', '');
  t.teardown(() => {
    for (const [i, name] of names.entries()) {
      if (before[i] === undefined) delete process.env[name];
      else process.env[name] = before[i];
    }
  });
  const root = t.testdir({ hosts: { 'registry.test': { 'hosts.toml': 'ca = "company.crt"' } } });
  const stranger = await ImageStore.open(join(root, 'store'), { hostsFolders: [] });
  await t.rejects(stranger.pull('registry.test/app'), { code: 'unavailable', message: /certificate/ });
  await writeFile(join(root, 'hosts', 'registry.test', 'company.crt'), ca.cert);
  const store = await ImageStore.open(join(root, 'store'), { hostsFolders: [join(root, 'hosts')] });
  t.equal((await store.pull('registry.test/app')).id, digestOf(image.config));
  t.strictSame(new Set(proxy.targets), new Set(['registry.test:443']));
});

void t.test('proxyFor reads the proxy environment variables as Go does, and reports an invalid one by name', (t) => {
  const registry = new URL('https://registry.test');
  t.equal(proxyFor(registry, { https_proxy: 'localhost:3128' }), 'http://localhost:3128');
  t.equal(proxyFor(registry, { https_proxy: '', HTTPS_PROXY: 'socks5h://proxy:1080' }), 'socks5://proxy:1080');
  t.equal(proxyFor(registry, { https_proxy: 'proxy:1', no_proxy: 'localhost, *' }), undefined);
  t.equal(proxyFor(registry, { https_proxy: 'proxy:1', no_proxy: '', NO_PROXY: '*' }), undefined);
  t.equal(proxyFor(new URL('https://10.1.2.3'), { https_proxy: 'proxy:1', NO_PROXY: '10.0.0.0/8' }), undefined);
  t.equal(proxyFor(new URL('https://[fd00::5]'), { https_proxy: 'proxy:1', NO_PROXY: 'a.test,FD00::/8' }), undefined);
  t.equal(proxyFor(new URL('http://localhost:5000'), { http_proxy: 'ftp://proxy' }), undefined);
  t.throws(() => proxyFor(registry, { HTTPS_PROXY: 'ftp://proxy' }), { message: /^HTTPS_PROXY must be .*socks5h:/ });
  t.end();
});
