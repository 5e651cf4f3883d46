/** Like Go, the API server accepts any trusted certificate as a trust anchor. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { targetOfClientConfig } from '../admission/webhook/target-of-client-config.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { TestCa } from '../../testing/certificates.ts';
import { requestPath, requestUrl } from './request-path.ts';
import { WebhookClient } from './webhook-client.ts';
import { Egress } from './egress.ts';

const timeoutMs = 20_000;

void t.test('outgoing TLS connections accept any trusted certificate as the trust anchor', async (t) => {
  const root = await TestCa.make('CN=root');
  const middle = await root.intermediate('CN=middle');
  const other = await TestCa.make('CN=another');
  const pair = await middle.issue('CN=hook');
  const asked: string[] = [];
  const server = createServer({ key: pair.key, cert: `${pair.cert}\n${middle.cert}` }, (request, response) => {
    asked.push(request.url ?? '');
    response.end('{}');
  });
  server.on('upgrade', (_request, socket) =>
    socket.end('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\n\r\n'),
  );
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}//x/`;
  const egress = new Egress();
  const client = new WebhookClient(egress);

  const ways: Readonly<Record<string, (ca: string) => Promise<unknown>>> = {
    'an admission webhook': async (ca) => {
      const config = { url, caBundle: Buffer.from(ca).toString('base64') };
      return client.ask(await targetOfClientConfig(config, new FakeStore(), egress), {}, timeoutMs);
    },
    'a webhook set up by a kubeconfig': (ca) => client.ask({ url: requestUrl(url), ca }, {}, timeoutMs),
    'an upgraded connection': async (ca) => {
      const headers = { connection: 'Upgrade', upgrade: 'x' };
      const answer = await egress.dialUpgrade({ url: new URL(url), method: 'GET', headers, tls: { ca }, timeoutMs });
      if (answer.kind === 'upgraded') answer.socket.destroy();
    },
  };
  for (const [way, call] of Object.entries(ways)) {
    await t.resolves(call(root.cert), `${way}: the root`);
    await t.resolves(call(middle.cert), `${way}: an intermediate certificate`);
    await t.resolves(call(pair.cert), `${way}: the server's own certificate`);
    await t.rejects(call(other.cert), `${way}: an unrelated CA`);
  }
  t.strictSame([...new Set(asked.map((path) => path.split('?')[0]))], ['/x'], 'paths are cleaned');
});

void t.test('requestPath cleans and escapes paths as client-go does', (t) => {
  const cases: Readonly<Record<string, string>> = {
    '': '/',
    '/': '/',
    '//': '/',
    '//validate': '/validate',
    '/a//b/': '/a/b',
    '/a/./b/../c': '/a/c',
    '/../a': '/a',
    '/a b?c#d': '/a%20b%3Fc%23d',
    "/a(1)'!*": '/a%281%29%27%21%2A',
    '/ä:@&=+$,;~': '/%C3%A4:@&=+$,;~',
  };
  for (const [path, written] of Object.entries(cases)) t.equal(requestPath(path), written, path);
  t.equal(requestUrl('https://a:1//b%2Fc%20d/?e=f#g'), 'https://a:1/b/c%20d');
  t.equal(requestUrl('https://a/%zz'), 'https://a/%25zz');
  t.end();
});
