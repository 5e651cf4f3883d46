import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../base/clock.ts';
import { identityHeaders } from './identity-headers.ts';
import { createKubeClient } from './kube-client.ts';
import { loadKubeconfig } from './kubeconfig.ts';
import { FakeApiServer } from './testing/fake-api-server.ts';

const kubeconfig = (user: string, cluster = ''): string =>
  [
    'current-context: c',
    `clusters: [{name: k, cluster: {server: "http://127.0.0.1:1"${cluster}}}]`,
    'contexts: [{name: c, context: {cluster: k, user: u}}]',
    `users: [{name: u, user: {${user}}}]`,
  ].join('\n');

void t.test('kubeconfig: credentials become request headers', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-identity-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, 'config');
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const headersOf = (user: string): ReturnType<typeof identityHeaders> => {
    writeFileSync(file, kubeconfig(user));
    return identityHeaders(loadKubeconfig(file), clock);
  };

  await t.test('the token of a tokenFile is read again after a minute', async (t) => {
    const tokenFile = join(folder, 'token');
    writeFileSync(tokenFile, 'first\n');
    const headers = headersOf('token: other, tokenFile: token');
    t.strictSame(headers(), { authorization: 'Bearer first' });
    writeFileSync(tokenFile, 'second\n');
    t.strictSame(headers(), { authorization: 'Bearer first' });
    nowMs += 60_000;
    t.strictSame(headers(), { authorization: 'Bearer second' });
    rmSync(tokenFile);
    nowMs += 60_000;
    t.strictSame(headers(), { authorization: 'Bearer second' }, 'a briefly missing file changes nothing');
  });

  await t.test('impersonation settings become Impersonate-* headers', async (t) => {
    const user = 'as: jane, as-uid: "7", as-groups: [a, b], as-user-extra: {example.com/team: [x, z]}';
    t.strictSame(headersOf(user)(), {
      'impersonate-user': 'jane',
      'impersonate-uid': '7',
      'impersonate-group': ['a', 'b'],
      'impersonate-extra-example.com%2Fteam': ['x', 'z'],
    });
    t.strictSame(headersOf('token: x, as-user-extra: {}')(), { authorization: 'Bearer x' });
    t.throws(() => headersOf('as-groups: [a]'), { message: /user "u": .* need "as"/ });
  });
});

void t.test('proxy-url: all connections go through the proxy', async (t) => {
  const server = new FakeApiServer([]);
  const target = new URL(await server.listen());
  const tunnelled: string[] = [];
  const proxy = createServer().on('connect', (request, socket, head) => {
    tunnelled.push(`${request.url} ${request.headers['proxy-authorization']}`);
    const onward = connect(Number(target.port), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
      onward.write(head);
      socket.pipe(onward).pipe(socket);
    });
    for (const each of [socket, onward]) each.on('error', () => {});
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-proxy-'));
  const file = join(folder, 'config');
  const { port } = proxy.address() as AddressInfo;
  writeFileSync(file, kubeconfig('', `, proxy-url: "http://me:100%sure@127.0.0.1:${port}"`));
  const client = createKubeClient(loadKubeconfig(file));
  t.teardown(async () => {
    await client.close();
    await server.close();
    proxy.close();
    rmSync(folder, { recursive: true, force: true });
  });
  t.match(await client.request('GET', '/livez'), { ok: true });
  t.strictSame(tunnelled, [`127.0.0.1:1 Basic ${Buffer.from('me:100%sure').toString('base64')}`]);

  writeFileSync(file, kubeconfig('', ', proxy-url: "ftp://me:secret@127.0.0.1:1"'));
  t.throws(() => loadKubeconfig(file), { message: /cluster "k": proxy-url must be .* not "ftp:..me:\(hidden\)@/ });
});
