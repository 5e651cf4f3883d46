import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import t from 'tap';
import { sleep } from '../clock.ts';
import { seededRandom } from '../random.ts';
import { dialUpgrade, joinStreams } from './upgrade-tunnel.ts';

/** Starts a server that sends `answer` when a connection's first data arrives. */
async function listen(answer: string): Promise<{ url: URL; connection: Promise<Socket>; close: () => void }> {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.write(answer));
  });
  const connection = once(server, 'connection').then(([socket]) => socket as Socket);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  return { url: new URL(`http://127.0.0.1:${port}/`), connection, close: () => void server.close() };
}

const headers = { connection: 'Upgrade', upgrade: 'x' };

void t.test('a reset of an upgraded socket without an error listener does not crash the process', async (t) => {
  const { url, connection, close } = await listen(
    'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n',
  );
  t.teardown(close);
  const answer = await dialUpgrade({ url, method: 'GET', headers, timeoutMs: 60_000 });
  if (answer.kind !== 'upgraded') throw new Error(answer.kind);
  const closed = new Promise((resolve) => answer.socket.once('close', resolve));
  answer.socket.resume();
  (await connection).resetAndDestroy();
  await closed;
  t.ok(answer.socket.destroyed);
});

void t.test('an endless response stops when its client disconnects', async (t) => {
  const { url, connection, close } = await listen('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\nx\r\n');
  t.teardown(close);
  const client = new AbortController();
  const answer = await dialUpgrade({ url, method: 'GET', headers, timeoutMs: 60_000, signal: client.signal });
  t.equal(answer.kind, 'answered');
  const closed = once(await connection, 'close');
  client.abort();
  await closed;
});

void t.test('joinStreams delivers all bytes to a slow client that keeps sending pings', async (t) => {
  const random = seededRandom(1);
  const proxy = createServer().listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  t.teardown(() => proxy.close());
  for (let round = 0; round < 6; round++) {
    const bytes = random.below(2 ** (17 + round));
    const server = new Duplex({ allowHalfOpen: false, read() {}, write: (_chunk, _encoding, done) => done() });
    for (const part of [Buffer.alloc(bytes), null]) server.push(part);
    const client = connect({ port: (proxy.address() as AddressInfo).port, host: '127.0.0.1', allowHalfOpen: true });
    const [accepted] = (await once(proxy, 'connection')) as [Socket];
    const joined = joinStreams(accepted, server);
    let received = 0;
    for await (const chunk of client as AsyncIterable<Buffer>) {
      received += chunk.length;
      client.write('ping');
      await sleep(1 + random.below(5));
    }
    t.equal(received, bytes);
    await joined;
  }
});

void t.test('joinStreams closes one side if the other has already closed', async (t) => {
  const server = new PassThrough();
  const client = new PassThrough().destroy();
  await once(client, 'close');
  void joinStreams(client, server);
  t.ok(server.destroyed);
});

void t.test('joinStreams discards the input that an ended server never reads, and delivers its output', async (t) => {
  const server = new Duplex({ allowHalfOpen: false, read() {}, write() {} });
  const received: string[] = [];
  const client = new Duplex({
    read() {},
    write(chunk: Buffer, _encoding, done) {
      received.push(chunk.toString());
      done();
    },
  });
  const joined = joinStreams(client, server);
  for (const part of [Buffer.alloc(2 ** 20), Buffer.alloc(2 ** 20), null]) client.push(part);
  await once(client, 'pause');
  for (const part of ['bye', null]) server.push(part);
  await joined;
  t.strictSame(received, ['bye']);
});

void t.test('dialUpgrade rejects if its client has already disconnected', async (t) => {
  const { url, close } = await listen('HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n');
  t.teardown(close);
  const dialled = dialUpgrade({ url, method: 'GET', headers, timeoutMs: 60_000, signal: AbortSignal.abort() });
  await t.rejects(
    dialled.then((answer) => void (answer.kind === 'answered' && answer.body.destroy())),
    /was cancelled/,
  );
});
