import type { IncomingMessage, ServerResponse } from 'node:http';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import t from 'tap';
import { createKubeClient } from './kube-client.ts';
import { TestCa } from '../testing/certificates.ts';
import { eventually } from '../testing/eventually.ts';

void t.test('client sends its certificate, and trusts only its CA', async (test) => {
  const ca = await TestCa.make('CN=ours');
  const foreign = await TestCa.make('CN=foreign');
  const server = await ca.issue('CN=kube-apiserver');
  const admin = await ca.issue('CN=admin,O=system:masters');
  const listener = createServer(
    { ...server, ca: ca.cert, requestCert: true, rejectUnauthorized: true },
    (request, response) => {
      response.end((request.socket as TLSSocket).getPeerCertificate().subject.CN);
    },
  );
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const servers = [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`];
  const ask = async (config: { ca: string; cert?: string; key?: string; tlsServerName?: string }): Promise<unknown> => {
    const client = createKubeClient({ servers, ...config });
    try {
      return await client.request('GET', '/who');
    } finally {
      await client.close();
    }
  };
  test.equal(await ask({ ca: ca.cert, ...admin }), 'admin');
  test.equal(await ask({ ca: ca.cert, ...admin, tlsServerName: '127.0.0.1' }), 'admin', 'an IP address as the name');
  await test.rejects(ask({ ca: ca.cert, ...admin, tlsServerName: '127.0.0.2' }), { code: 0 }, 'another address');
  await test.rejects(ask({ ca: foreign.cert, ...admin }), { name: 'ApiError', code: 0 }, 'an untrusted server');
  await test.rejects(ask({ ca: ca.cert }), { name: 'ApiError', code: 0 }, 'no client certificate');
  await test.rejects(
    ask({ ca: ca.cert, ...(await foreign.issue('CN=x')) }),
    { code: 0 },
    'a client certificate from another CA',
  );
  listener.closeAllConnections();
  listener.close();
});

for (const protocol of ['h2', 'http/1.1']) {
  void t.test(`${protocol}: new requests use a renewed certificate, and running requests continue`, async (test) => {
    const ca = await TestCa.make('CN=ours');
    const server = await ca.issue('CN=kube-apiserver');
    let finish: (() => void) | undefined;
    const options = { ...server, ca: ca.cert, requestCert: true };
    const listener: Server = protocol === 'h2' ? createSecureServer(options) : createServer(options);
    listener.on('request', (request: IncomingMessage, response: ServerResponse) => {
      const name = String((request.socket as TLSSocket).getPeerCertificate().subject.CN);
      if (request.url === '/slow') finish = () => void response.end(name);
      else response.end(name);
    });
    await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
    let identity = { ca: ca.cert, ...(await ca.issue('CN=old')) };
    const client = createKubeClient({
      servers: [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`],
      current: () => identity,
    });
    const slow = client.request('GET', '/slow');
    await eventually('the slow request runs', () => finish !== undefined);
    test.equal(await client.request('GET', '/who'), 'old');
    identity = { ca: ca.cert, ...(await ca.issue('CN=new')) };
    test.equal(await client.request('GET', '/who'), 'new');
    finish?.();
    test.equal(await slow, 'old');
    await client.close();
    listener.close();
  });
}

void t.test('a stalled TLS handshake is retried on the same server if there is no other', async (test) => {
  const ca = await TestCa.make('CN=ours');
  const answering = createServer(await ca.issue('CN=kube-apiserver'), (_, response) => response.end('here'));
  const silent: Socket[] = [];
  const listener = createTcpServer((socket) => {
    if (silent.length === 0) silent.push(socket);
    else answering.emit('connection', socket);
  });
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const client = createKubeClient({
    servers: [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`],
    ca: ca.cert,
  });
  test.equal(await client.request('GET', '/'), 'here');
  test.equal(silent.length, 1);
  await client.close();
  for (const socket of silent) socket.destroy();
  listener.close();
});
