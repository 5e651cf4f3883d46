import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import t, { type Test } from 'tap';
import { seededRandom } from '../random.ts';
import { abort, joinSockets } from './join-sockets.ts';

/** Returns both ends of a TCP connection. */
async function socketPair(t: Test): Promise<[Socket, Socket]> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect({ port: (server.address() as AddressInfo).port, host: '127.0.0.1', allowHalfOpen: true });
  const [[far]] = (await Promise.all([once(server, 'connection'), once(near, 'connect')])) as [[Socket], unknown];
  server.close();
  t.teardown(() => void (near.destroy(), far.destroy()));
  return [near, far];
}

async function joined(t: Test): Promise<{ client: Socket; upstream: Socket; server: Socket }> {
  const [client, accepted] = await socketPair(t);
  const [upstream, server] = await socketPair(t);
  joinSockets(accepted, upstream);
  return { client, upstream, server };
}

async function readSlowly(socket: Socket, afterChunk = (): unknown => undefined): Promise<number> {
  let bytes = 0;
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    afterChunk();
    await sleep(1);
  }
  return bytes;
}

void t.test('joinSockets delivers all bytes to a slow client that keeps sending pings', async (t) => {
  const random = seededRandom(1);
  for (let round = 0; round < 6; round++) {
    const { client, server } = await joined(t);
    const bytes = random.below(2 ** (18 + round));
    server.resume().end(Buffer.alloc(bytes));
    t.equal(await readSlowly(client, () => client.write('ping')), bytes);
  }
});

void t.test('joinSockets delivers all bytes of a socket that fails after its end event', async (t) => {
  const random = seededRandom(2);
  for (let round = 0; round < 6; round++) {
    const { client, upstream, server } = await joined(t);
    const bytes = random.below(2 ** (18 + round));
    upstream.once('end', () => upstream.destroy(new Error('write EPIPE')));
    server.end(Buffer.alloc(bytes));
    t.equal(await readSlowly(client).catch(String), bytes);
  }
});

void t.test('joinSockets forwards a TCP reset', async (t) => {
  const { client, server } = await joined(t);
  server.resetAndDestroy();
  await t.rejects(readSlowly(client), { code: 'ECONNRESET' });
});

void t.test('joinSockets closes one side if the other has already closed', async (t) => {
  const [, accepted] = await socketPair(t);
  const [upstream, server] = await socketPair(t);
  server.on('error', () => {});
  await once(accepted.destroy(), 'close');
  joinSockets(accepted, upstream);
  t.ok(upstream.destroyed);
});

void t.test('joinSockets frees a connection whose client has left a silent server', async (t) => {
  const [client, accepted] = await socketPair(t);
  const [upstream] = await socketPair(t);
  joinSockets(accepted, upstream, 50);
  client.destroy();
  await t.resolves(Promise.all([once(accepted, 'close'), once(upstream, 'close')]));
});

void t.test('abort closes a TLS socket', async (t) => {
  const [near] = await socketPair(t);
  const secure = new TLSSocket(near);
  abort(secure);
  t.ok(secure.destroyed);
});
