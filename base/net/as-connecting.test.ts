import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { Worker } from 'node:worker_threads';
import t, { type Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { seededRandom } from '../random.ts';
import { asConnecting } from './as-connecting.ts';

/** A server that answers without waiting for a request. It runs in a worker, because the test blocks its own thread. */
const server = String.raw`
  const { parentPort, workerData: tls } = require('node:worker_threads');
  const answer = (socket) => socket.on('error', () => {}).resume().end('HTTP/1.0 200 OK\r\n\r\nhello');
  const server = require(tls ? 'node:tls' : 'node:net').createServer(tls ?? {}, answer);
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`;

async function startServer(t: Test, tls?: object): Promise<number> {
  const worker = new Worker(server, { eval: true, workerData: tls });
  t.teardown(() => worker.terminate());
  return ((await once(worker, 'message')) as [number])[0];
}

const random = seededRandom(1);

async function ask(port: number, wrap = (socket: Socket) => socket): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  const request = get({ createConnection: () => wrap(asConnecting(socket)) });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, random.below(50));
  return text(((await once(request, 'response')) as [IncomingMessage])[0]);
}

void t.test('a request on a new connection succeeds, however early the server answers', async (t) => {
  const port = await startServer(t);
  for (let i = 0; i < 10; i++) t.equal(await ask(port), 'hello');
});

void t.test('a TLS request succeeds however early the server answers, and checks the server name', async (t) => {
  const ca = await TestCa.make();
  const port = await startServer(t, await ca.issue('CN=a', { names: ['a'] }));
  const askFor = (servername: string) => ask(port, (socket) => connectTls({ socket, ca: ca.cert, servername }));
  for (let i = 0; i < 10; i++) t.equal(await askFor('a'), 'hello');
  await t.rejects(askFor('b'), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});

void t.test('a request fails, and does not hang, if the socket closes while marked as connecting', async (t) => {
  const port = await startServer(t);
  await t.rejects(ask(port, (socket) => socket.destroy()));
  const closeBelowTls = (socket: Socket): Socket => {
    process.nextTick(() => socket.destroy());
    return connectTls({ socket });
  };
  await t.rejects(ask(port, closeBelowTls));
});
