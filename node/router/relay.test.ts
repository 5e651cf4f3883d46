import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import type { Test } from 'tap';
import { listenUnix } from '../../base/net/unix-socket.ts';
import { startRelay } from './relay.ts';

const folder = mkdtempSync(join(tmpdir(), 'kuorum-relay-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  probe.close();
  return port;
}

/** Starts a relay from a TCP port to a unix socket. `serve` handles the connections that arrive at the socket. */
async function start(t: Test, name: string, serve: (socket: Socket) => void) {
  const socket = join(folder, name);
  const server = createServer({ allowHalfOpen: true }, serve);
  const remove = await listenUnix(server, socket);
  const port = await freePort();
  const relay = await startRelay({ addresses: [{ host: '127.0.0.1', port }], socket });
  t.teardown(async () => {
    await relay.stop();
    server.close();
  });
  const client = (): Socket => connect({ port, host: '127.0.0.1', allowHalfOpen: true });
  return { client, remove, server };
}

void t.test('a relay passes on the server’s data after the client has ended its side', async (t) => {
  const { client } = await start(t, 'half-open', (socket) => {
    const request: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => request.push(chunk));
    socket.once('end', () => socket.end(Buffer.concat([...request, Buffer.alloc(20_000_000, 'x')])));
  });
  const socket = client();
  socket.end('question');
  const answer = await buffer(socket);
  t.equal(answer.subarray(0, 8).toString(), 'question');
  t.equal(answer.length, 20_000_008);
});

void t.test('a relay applies backpressure to a server whose client does not read', async (t) => {
  let sent = 0;
  const chunk = Buffer.alloc(65_536);
  const { client } = await start(t, 'slow', (socket) => {
    socket.on('error', () => {});
    const fill = (): void => {
      while (!socket.destroyed && socket.write(chunk)) sent += chunk.length;
    };
    socket.on('drain', fill);
    fill();
  });
  const socket = client().pause();
  await once(socket, 'connect');
  let before = -1;
  while (sent > before) {
    before = sent;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  t.ok(sent < 50_000_000, `${sent} bytes are buffered`);
  socket.destroy();
});

void t.test('a relay resets connections while no process listens on its socket', async (t) => {
  const { client, remove } = await start(t, 'gone', () => {});
  remove();
  const [error] = (await once(client(), 'error')) as [NodeJS.ErrnoException];
  t.equal(error.code, 'ECONNRESET');
});

void t.test('startRelay fails if an address is in use, and the error names that address', async (t) => {
  const taken = createServer().listen(0, '127.0.0.1');
  await once(taken, 'listening');
  t.teardown(() => taken.close());
  const { port } = taken.address() as AddressInfo;
  const addresses = [
    { host: '127.0.0.1', port: 0 },
    { host: '127.0.0.1', port },
  ];
  await t.rejects(
    startRelay({ addresses, socket: join(folder, 'none') }),
    new RegExp(`127\\.0\\.0\\.1:${port}.*EADDRINUSE`),
  );
});
