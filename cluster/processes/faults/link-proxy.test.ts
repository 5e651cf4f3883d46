import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { LinkProxy } from './link-proxy.ts';

type Teardown = { teardown(fn: () => unknown): unknown };

/** Starts an echo server and a LinkProxy in front of it. `dial` connects a client through the proxy. */
async function setUp(t: Teardown): Promise<{ link: LinkProxy; dial: () => Promise<Client> }> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const link = await LinkProxy.start((server.address() as AddressInfo).port);
  t.teardown(async () => {
    await link.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { link, dial: () => Client.dial(t, link.port) };
}

class Client {
  readonly socket: Socket;
  received = '';
  closed = false;
  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (bytes: Buffer) => (this.received += bytes.toString()));
    socket.on('error', () => {});
    socket.on('close', () => (this.closed = true));
  }
  static async dial(t: Teardown, port: number): Promise<Client> {
    const socket = connect(port, '127.0.0.1');
    t.teardown(() => socket.destroy());
    const client = new Client(socket);
    await once(socket, 'connect').catch(() => {}); // a link may reset it at once
    return client;
  }
}

const until = (what: () => boolean): Promise<void> => eventually(what.toString(), what);
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

void t.test('a link in pass mode forwards bytes both ways', async (t) => {
  const client = await (await setUp(t)).dial();
  client.socket.write('hello');
  await until(() => client.received === 'hello');
  t.equal(client.received, 'hello');
});

void t.test('a link in drop mode keeps connections open, and holds data until it switches to pass mode', async (t) => {
  const { link, dial } = await setUp(t);
  const before = await dial();
  before.socket.write('a');
  await until(() => before.received === 'a');
  link.set('drop');
  const during = await dial();
  before.socket.write('b');
  during.socket.write('c');
  await pause(60);
  t.strictSame([before.received, during.received, before.closed, during.closed], ['a', '', false, false]);
  link.set('pass');
  await until(() => before.received === 'ab' && during.received === 'c');
  t.strictSame([before.received, during.received], ['ab', 'c']);
});

void t.test('a link in drop mode keeps only its newest connections, as their clients may have left', async (t) => {
  const { link, dial } = await setUp(t);
  link.set('drop');
  const clients: Client[] = [];
  while (clients.length < 100) clients.push(await dial());
  await until(() => clients.slice(0, -64).every(({ closed }) => closed));
  t.notOk(clients.slice(-64).some(({ closed }) => closed));
});

void t.test('a link in delay mode keeps bytes in order, even across a switch to pass mode', async (t) => {
  const { link, dial } = await setUp(t);
  const client = await dial();
  link.set('delay', 60);
  const sentMs = performance.now();
  client.socket.write('0');
  await until(() => client.received === '0');
  t.ok(performance.now() - sentMs >= 2 * 60, 'it was delayed in both directions');
  client.socket.write('1');
  await pause(20);
  link.set('pass');
  client.socket.write('2');
  await until(() => client.received.length === 3);
  t.equal(client.received, '012');
});

void t.test('a link in reset mode closes existing and new connections', async (t) => {
  const { link, dial } = await setUp(t);
  const before = await dial();
  before.socket.write('x');
  await until(() => before.received === 'x');
  link.set('reset');
  const during = await dial();
  await until(() => before.closed && during.closed);
  t.strictSame([before.closed, during.closed], [true, true]);
  link.set('pass');
  const after = await dial();
  after.socket.write('y');
  await until(() => after.received === 'y');
  t.equal(after.received, 'y');
});

void t.test('a link forwards the end of a connection (FIN) to the other side', async (t) => {
  const client = await (await setUp(t)).dial();
  client.socket.end('z');
  await until(() => client.closed);
  t.strictSame([client.received, client.closed], ['z', true]);
});
