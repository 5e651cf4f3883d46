import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { exportJWK, SignJWT } from 'jose';
import t from 'tap';
import { Egress } from '../egress/egress.ts';
import { startConnectProxy } from '../egress/testing/connect-proxy.ts';
import { TestCa } from '../../testing/certificates.ts';
import { IssuerKeys, type IssuerLocation } from './issuer-keys.ts';

const discovery = '/.well-known/openid-configuration';

void t.test('IssuerKeys fetches an issuer’s keys through redirects and proxies', async (t) => {
  const ca = await TestCa.make();
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keys = [await exportJWK(publicKey)];
  const token = await new SignJWT({ sub: 'jane' }).setProtectedHeader({ alg: 'ES256' }).sign(privateKey);
  let redirects: Record<string, string> = {};
  let requests = 0;
  const server = createServer(
    await ca.issue('CN=issuer', { names: ['issuer.test'] }),
    ({ url = '', headers }, response) => {
      requests++;
      const location = redirects[url];
      const issuer = `https://${headers.host}`;
      if (location !== undefined) response.writeHead(302, { location }).end('moved');
      else response.end(JSON.stringify(url.endsWith('keys') ? { keys } : { issuer, jwks_uri: `${issuer}/keys` }));
    },
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const proxy = await startConnectProxy();
  t.teardown(() => proxy.stop());
  proxy.routes.set('issuer.test:443', port);
  const environment = { HTTPS_PROXY: `http://127.0.0.1:${proxy.port}` };
  const egress = new Egress({}, environment);
  egress.guard({
    ready: async () => {},
    refusalAt: (address) => `${address} is a simulated pod`,
    refusalOfEndpoint: async () => undefined,
  });
  const subject = async (place: Partial<IssuerLocation> = {}, through = egress): Promise<unknown> => {
    const issuer = new IssuerKeys({ issuer: `https://127.0.0.1:${port}`, ca: ca.cert, ...place }, () => 0, through);
    try {
      return (await issuer.verify(token, {})).sub;
    } finally {
      await issuer.close();
    }
  };

  redirects = { [discovery]: '/a', '/a': `https://127.0.0.1:${port}/b`, '/keys': 'new-keys' };
  t.equal(await subject(), 'jane');
  t.strictSame(proxy.asked, [], 'requests to loopback bypass the proxy');
  redirects = { '/keys': 'https://issuer.test/new-keys' };
  t.equal(await subject(), 'jane');
  t.equal(await subject({ issuer: 'https://issuer.test' }), 'jane');
  t.strictSame(new Set(proxy.asked), new Set(['issuer.test:443']));
  const selected = new Egress(
    { controlplane: { host: '127.0.0.1', port: proxy.port } },
    { HTTPS_PROXY: 'ftp://unused' },
  );
  t.equal(await subject({ issuer: 'https://issuer.test', destination: 'controlplane' }, selected), 'jane');
  await t.rejects(
    subject({ issuer: 'https://issuer.test' }, new Egress({}, { HTTPS_PROXY: 'ftp://x' })),
    /HTTPS_PROXY must be/,
  );

  redirects = { '/keys': `http://127.0.0.1:${port}/new-keys` };
  await t.rejects(subject(), /not https/);
  redirects = { '/keys': 'https://192.0.2.1/new-keys' };
  await t.rejects(subject(), /is a simulated pod/);
  redirects = { [discovery]: discovery };
  requests = 0;
  await t.rejects(subject(), /stopped after 10 redirects/);
  t.equal(requests, 10);
});
