import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { PassedConnection } from './passed-connection.ts';

async function listen(t: Test, onConnection: (socket: Socket) => void): Promise<number> {
  const server = createServer({ allowHalfOpen: true }, onConnection).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const firstServers: Record<string, [fail: (socket: Socket) => void, answer: string]> = {
  'a reset before any answer moves the connection': [(socket) => socket.resetAndDestroy(), 'second got hello'],
  'a normal close before any answer moves the connection': [(socket) => socket.end(), 'second got hello'],
  'a close after an answer ends the connection': [(socket) => socket.end('first'), 'first'],
};

for (const [name, [fail, answer]] of Object.entries(firstServers)) {
  void t.test(name, async (t) => {
    const ports = [
      await listen(t, (socket) => socket.once('data', () => fail(socket))),
      await listen(t, (socket) => socket.once('data', (hello) => socket.end(`second got ${String(hello)}`))),
    ];
    const targets = ports.map((port) => ({ port, failures: 0, connections: new Set<PassedConnection>() }));
    const port = await listen(t, (client) => new PassedConnection(client, '127.0.0.1', () => {}).passTo(targets));
    const client = connect(port, '127.0.0.1');
    client.write('hello');
    t.equal(await text(client), answer);
  });
}
