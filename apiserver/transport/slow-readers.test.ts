/**
 * To free memory, the server aborts responses that clients do not read. The tests cover buffered and streamed
 * responses, over HTTP/1.1 and HTTP/2.
 */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import t from 'tap';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { TestCa } from '../../testing/certificates.ts';
import { startTestServer } from '../../testing/api-server.ts';
import type { ReplyStream } from '../request/reply.ts';
import type { HttpServer } from './http-server.ts';
import { serve } from './testing/serve.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const limitMs = 600;
/** a longer timeout for the test whose client does read, because a busy machine can stall for longer than `limitMs` */
const generousMs = 3_000;
/** too large to fit in the send and receive buffers of a connection */
const large = 'x'.repeat(32 * 1024 * 1024);
const unreadBytesMax = 1024 * 1024;

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const frame = (type: number, flags: number, stream: number, payload: Buffer): Buffer => {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt8(type, 3);
  head.writeUInt8(flags, 4);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
};
/** `:method: GET`, `:scheme: https`, `:authority: x`, `:path`, `authorization: x` */
const http2Get = (path: string): Buffer =>
  frame(1, 5, 1, Buffer.from(`\x82\x87\x01\x01x\x04${String.fromCharCode(path.length)}${path}\x0f\x08\x01x`, 'latin1'));
const hugeWindow = Buffer.from([0x7f, 0xff, 0, 0]);

void t.test('clients that read nothing', async (t) => {
  const ca = await TestCa.make();
  const open = new Set<string>();
  const asked = new Set<string>();
  const write = async (stream: ReplyStream): Promise<void> => {
    while (!stream.signal.aborted) {
      stream.write(large.slice(0, 256 * 1024));
      if (stream.pendingBytes > unreadBytesMax) await stream.drained();
    }
  };
  const start = (takingTimeoutMs: number): Promise<HttpServer> =>
    serve(t, ca, {
      takingTimeoutMs,
      handle: async ({ info, reply }) => {
        asked.add(info.path);
        open.add(info.path);
        if (info.path === '/stream') await write(reply.stream(200, 'text/plain'));
        else reply.send(200, 'text/plain', large);
        await reply.taken;
        open.delete(info.path);
      },
    });
  const server = await start(limitMs);

  const silent = (protocol: string, bytes: Buffer): TLSSocket => {
    const options = { port: server.port, host: '127.0.0.1', ca: ca.cert, ALPNProtocols: [protocol] };
    const socket = connectTls(options, () => socket.write(bytes));
    socket.on('error', () => {});
    return socket;
  };
  const http1Get = (path: string): Buffer => Buffer.from(`GET ${path} HTTP/1.1\r\nhost: x\r\nauthorization: x\r\n\r\n`);
  const ways: Record<string, (path: string) => TLSSocket> = {
    'HTTP/1.1': (path) => silent('http/1.1', http1Get(path)),
    'HTTP/2 with closed flow control windows': (path) =>
      silent('h2', Buffer.concat([preface, frame(4, 0, 0, Buffer.alloc(0)), http2Get(path)])),
    'HTTP/2 with huge flow control windows': (path) =>
      silent(
        'h2',
        Buffer.concat([
          preface,
          frame(4, 0, 0, Buffer.concat([Buffer.from([0, 4]), hugeWindow])),
          frame(8, 0, 0, hugeWindow),
          http2Get(path),
        ]),
      ),
  };
  for (const [way, ask] of Object.entries(ways)) {
    for (const path of ['/answer', '/stream']) {
      await t.test(`the server aborts the unread response: ${way}, ${path}`, async () => {
        asked.clear();
        const socket = ask(path);
        await eventually('the request arrives', async () => asked.has(path));
        await eventually('the response is closed', async () => !open.has(path));
        socket.destroy();
      });
    }
  }

  await t.test('a client that reads slowly but steadily is not disconnected', async (t) => {
    const { port } = await start(generousMs);
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca: ca.cert });
    const stream = session.request({ ':path': '/stream', authorization: 'x' });
    stream.on('error', () => {});
    const startMs = systemClock.monotonicMs();
    let bytes = 0;
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes % (1024 * 1024) < chunk.length) await sleep(generousMs / 20);
      if (systemClock.monotonicMs() - startMs > 2 * generousMs) break;
    }
    t.ok(systemClock.monotonicMs() - startMs > 2 * generousMs, 'the stream stayed open');
    session.destroy();
  });
});

void t.test('a list request whose response is not read stays in flight until its timeout', async (t) => {
  const etcd = new MemoryEtcd();
  const maps = '/api/v1/namespaces/default/configmaps';
  // write through a separate server: on a busy machine, the first large write exceeds the short timeout below
  const writer = await startTestServer({ etcdClient: etcd.client() });
  t.teardown(() => writer.stop());
  for (let i = 0; i < 14; i++) {
    const body = { metadata: { name: `large-${i}` }, data: { a: large.slice(0, 1_000_000) } };
    t.equal((await writer.admin.request('POST', maps, { body })).status, 201);
  }
  const limits = { readsMax: 1, changesMax: 100, fairness: false };
  const server = await startTestServer({ etcdClient: etcd.client(), requestTimeoutMs: 5_000, limits });
  t.teardown(() => server.stop());
  const { admin, ca } = server;
  const identity = await ca.issue('CN=jane');
  const role = { metadata: { name: 'reads' }, rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }] };
  const subjects = [{ kind: 'User', name: 'jane', apiGroup: 'rbac.authorization.k8s.io' }];
  const roleRef = { kind: 'ClusterRole', name: 'reads', apiGroup: 'rbac.authorization.k8s.io' };
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  await admin.request('POST', `${rbac}/clusterroles`, { body: role });
  await admin.request('POST', `${rbac}/clusterrolebindings`, { body: { metadata: { name: 'x' }, subjects, roleRef } });
  const jane = await server.clientFor('CN=jane');
  const get = async (): Promise<number> => (await jane.request('GET', `${maps}/large-1`)).status;
  await eventually('jane is authorized', async () => (await get()) === 200);

  const options = { port: server.server.port, host: '127.0.0.1', ca: ca.cert, ...identity };
  const silent = connectTls(options, () => silent.write(`GET ${maps} HTTP/1.1\r\nhost: x\r\n\r\n`));
  silent.on('error', () => {});
  // send no other request until this one is in flight
  await once(silent, 'readable');
  t.match(String(silent.read(12)), 'HTTP/1.1 200', 'the client reads only the start of the response');
  t.equal(await get(), 429, 'the unread list occupies the only in-flight slot');
  await eventually('the slot is free again', async () => (await get()) === 200);
  silent.destroy();
});
