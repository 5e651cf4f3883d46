import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { TunnelStream } from './tunnel-stream.ts';

void t.test('a slow reader gets every byte that was sent before the tunnel closed', async (t) => {
  const proxy = createServer().listen(0, '127.0.0.1');
  t.teardown(() => proxy.close());
  proxy.on('connect', ({ url = '' }, socket) => {
    socket.resume().write('HTTP/1.1 200 OK\r\n\r\n');
    socket.end(Buffer.alloc(Number(url.split(':')[1])));
  });
  await once(proxy, 'listening');
  const { port } = proxy.address() as AddressInfo;
  // the target's port tells the proxy how much to send
  for (const size of [1, 1000, 60_000, 300_000]) {
    const stream = new TunnelStream({ host: '127.0.0.1', port }, { host: 'target', port: size });
    const closed = new Promise((resolve) => stream.once('close', resolve));
    await sleep(100);
    t.equal(Buffer.concat(await stream.toArray()).length, size);
    await closed;
  }
});
