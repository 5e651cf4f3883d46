/** As in Go, it is enough for a server or client to trust an intermediate CA without its root. */
import * as grpc from '@grpc/grpc-js';
import { once } from 'node:events';
import { Agent, createServer, get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect } from 'node:tls';
import t from 'tap';
import { namedLocalhost } from '../../wire/grpc/grpc-js-client.ts';
import { TestCa, type KeyPair } from '../../testing/certificates.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { setTrustingContext } from '../../base/crypto/trusted-certificates.ts';
import { StoreConnection } from '../../cli/backup/store-connection.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import type { KubeClient } from '../../client/types.ts';
import { openSocket } from '../../wire/grpc/frames/client-socket.ts';
import { serveGrpc } from '../../wire/grpc/frames/grpc-server.ts';
import type { Method } from '../../wire/grpc/server.ts';
import { clientTls } from '../../wire/grpc/tls.ts';
import type { CriClient } from '../../node/cri/client.ts';
import { KubeletServer } from '../../node/kubelet/server/kubelet-server.ts';
import { RestClient } from '../../client/rest-client.ts';

const root = await TestCa.make('CN=root');
const middle = await root.intermediate('CN=middle');
const sibling = await root.intermediate('CN=sibling');
const jane = await middle.issue('CN=jane');
const stranger = await sibling.issue('CN=jane');
const serving = await middle.issue('CN=server');

void t.test('API server: --client-ca-file may contain only an intermediate CA', async (t) => {
  const server = await startTestServer({ ca: root, clientCa: middle.cert, waitReady: false });
  t.teardown(() => server.stop());
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const statusFor = async (pair: KeyPair): Promise<number> => {
    const client = new RestClient({ server: server.url, ca: root.cert, ...pair });
    t.teardown(() => client.close());
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    return (await client.request('POST', path, { body: review })).status;
  };
  t.equal(await statusFor(jane), 201);
  t.equal(await statusFor(stranger), 401, 'another CA under the same root');
});

void t.test('API server: a client with an intermediate certificate is accepted on each new connection', async (t) => {
  const clientCa = (await TestCa.make('CN=front proxy')).cert;
  const requestHeader = {
    clientCa,
    allowedNames: [],
    usernameHeaders: ['X-Remote-User'],
    uidHeaders: [],
    groupHeaders: [],
    extraHeaderPrefixes: [],
  };
  const server = await startTestServer({ ca: root, requestHeader, waitReady: false });
  t.teardown(() => server.stop());
  // this agent resumes TLS sessions if it can
  const agent = new Agent({ ca: root.cert, cert: `${jane.cert}\n${middle.cert}`, key: jane.key });
  for (let i = 0; i < 2; i++) {
    const [answer] = await once(get(`${server.url}/version`, { agent }), 'response');
    t.not(answer.resume().statusCode, 401);
  }
});

void t.test('store: --trusted-ca-file and a client’s CA may be an intermediate CA without its root', async (t) => {
  const text = { decode: (bytes: Uint8Array) => Buffer.from(bytes).toString(), encode: (s: string) => Buffer.from(s) };
  const echo: Method = { kind: 'unary', path: '/t.T/Echo', request: text, response: text, handle: (s: string) => s };
  const tls = { ...serving, ca: middle.cert };
  const server = await serveGrpc({ urls: ['https://127.0.0.1:0'], methods: [echo], tls });
  t.teardown(() => server.close());
  const [port = 0] = server.ports;
  const call = (pair: KeyPair): Promise<string | undefined> => {
    const [ca, key, cert] = [`${middle.cert}\n${root.cert}`, pair.key, pair.cert].map((pem) => Buffer.from(pem));
    const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createSsl(ca, key, cert), namedLocalhost);
    t.teardown(() => client.close());
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest('/t.T/Echo', text.encode, text.decode, 'x', (error, answer) =>
        error ? reject(error) : resolve(answer),
      );
    });
  };
  t.equal(await call(jane), 'x');
  await t.rejects(call(stranger), { code: 14 }, 'another CA under the same root');
  const socketFor = (ca: string) => openSocket(`https://127.0.0.1:${port}`, clientTls({ ...jane, ca }));
  const own = socketFor(middle.cert);
  await once(own, 'secureConnect');
  own.destroy();
  await t.rejects(once(socketFor(sibling.cert), 'secureConnect'), 'a client that trusts another authority');
});

void t.test('kuorum snapshot: --cacert may be an intermediate CA without its root', async (t) => {
  const tls = { ...serving, ca: middle.cert };
  const server = await serveGrpc({ urls: ['https://127.0.0.1:0'], methods: [], tls });
  t.teardown(() => server.close());
  const endpoint = `https://127.0.0.1:${server.ports[0]}`;
  const { cert, key } = jane;
  const ask = async (ca: string): Promise<void> => {
    const user = { name: 'u', password: 'p' };
    const address = { endpoints: [endpoint], tls: { ca, cert, key }, user };
    const connection = new StoreConnection(endpoint, address);
    t.teardown(() => connection.close());
    return connection.authenticate();
  };
  await t.rejects(ask(middle.cert), { message: /nimplemented|unknown/i }, 'the call reaches the server');
  await t.rejects(ask(sibling.cert), { code: 14, message: /issuer certificate/ }, 'another CA under the same root');
});

void t.test('kubelet: its client CA may be an intermediate CA without its root', async (t) => {
  const kubelet = new KubeletServer({
    ...serving,
    clientCa: middle.cert,
    port: 0,
    client: {} as KubeClient, // administrators need no access review
    clock: systemClock,
    log: silentLog,
    nodeAt: () => ({ nodeName: 'n', cri: {} as CriClient, podNamed: () => undefined, pods: () => [] }),
  });
  await kubelet.listen();
  t.teardown(() => kubelet.close());
  const statusFor = async (ca: TestCa): Promise<number> => {
    const client = new RestClient({
      server: `https://127.0.0.1:${kubelet.port}`,
      ca: `${middle.cert}\n${root.cert}`,
      ...(await ca.issue('O=system:masters,CN=a')),
    });
    t.teardown(() => client.close());
    return (await client.request('GET', '/healthz')).status;
  };
  t.equal(await statusFor(middle), 200);
  t.equal(await statusFor(sibling), 401, 'another CA under the same root');
});

void t.test('kubeconfig: certificate-authority may contain only an intermediate CA', async (t) => {
  const server = createServer(serving, (_request, response) => response.end('{"kind":"Status"}'));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  const servers = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const ask = async (ca: string): Promise<unknown> => {
    const client = createKubeClient({ servers, ca });
    t.teardown(() => client.close());
    return client.request('GET', '/version');
  };
  await t.resolves(ask(middle.cert));
  await t.rejects(ask(sibling.cert));
});

void t.test('setTrustingContext: clients can resume their TLS sessions', async (t) => {
  const options = { ...serving, ca: middle.cert };
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: true });
  setTrustingContext(server, options);
  server.on('secureConnection', (socket) => socket.end('x'));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const dial = async (session?: Buffer): Promise<{ reused: boolean; ticket: Buffer | undefined }> => {
    const socket = connect({ host: '127.0.0.1', port, ...jane, ca: root.cert, rejectUnauthorized: false, session });
    let ticket: Buffer | undefined;
    socket.on('session', (received) => (ticket = received));
    await once(socket.resume(), 'end');
    return { reused: socket.isSessionReused(), ticket };
  };
  const first = await dial();
  t.notOk(first.reused);
  t.ok((await dial(first.ticket)).reused);
});
