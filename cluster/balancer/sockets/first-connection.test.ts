import { createServer, type AddressInfo } from 'node:net';
import t from 'tap';
import { dial } from '../../../node/router/dial.ts';
import { FirstConnection, type NodeRoute } from './first-connection.ts';

void t.test('FirstConnection skips nodes that fail or hang, and remembers the one that answers', async (t) => {
  const server = createServer((client) => client.on('error', () => {}));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const tried: string[] = [];
  const way = (node: string, connect: NodeRoute['dial']): NodeRoute => ({
    node,
    dial: () => (tried.push(node), connect()),
  });
  const silent = way('silent', () => new Promise(() => {}));
  const dead = way('dead', () => Promise.reject(new Error('refused')));
  const works = way('works', () => dial({ host: '127.0.0.1', port }));
  const connections = new FirstConnection();
  const sockets = [await connections.dial('a', [dead, silent, works])];
  t.strictSame(tried.splice(0), ['dead', 'silent', 'works']);
  sockets.push(await connections.dial('a', [dead, silent, works]));
  t.strictSame(tried.splice(0), ['works']);
  const named = way('named', () => dial({ host: '127.0.0.1', port }));
  sockets.push(await connections.dial('b', [named]), await connections.dial('a', [named, works]));
  t.strictSame(tried, ['named', 'works'], 'another target does not change the choice');
  for (const socket of sockets) socket.destroy();
  server.close();
  const other = way('works', () => Promise.reject(new Error('the way of last resort')));
  await t.rejects(connections.dial('a', [dead, other]), { message: 'refused' }, 'the first route’s error is reported');
});
