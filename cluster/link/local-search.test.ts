import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { networkInterfaces } from 'node:os';
import t from 'tap';
import { answerSearches, broadcastAddresses, searchFor } from './local-search.ts';

void t.test('a search for machines is broadcast on each non-loopback IPv4 network', (t) => {
  const interfaces = {
    lo: [{ family: 'IPv4', internal: true, address: '127.0.0.1', netmask: '255.0.0.0' }],
    eth0: [
      { family: 'IPv4', internal: false, address: '198.51.100.70', netmask: '255.255.255.192' },
      { family: 'IPv6', internal: false, address: '2001:db8::1', netmask: 'ffff::' },
    ],
  } as unknown as ReturnType<typeof networkInterfaces>;
  t.strictSame(broadcastAddresses(interfaces), ['198.51.100.127']);
  t.end();
});

void t.test('a machine answers only searches for its own key', async (t) => {
  const free = createSocket('udp4').bind(0, '127.0.0.1');
  await once(free, 'listening');
  const linkPort = free.address().port - 1;
  await once(free.close(), 'close');
  const socket = answerSearches('own', linkPort, '127.0.0.1');
  t.teardown(() => void socket.close());
  const found = await Promise.all(['own', 'other'].map((key) => searchFor(key, linkPort, 4000, ['127.0.0.1'])));
  t.strictSame(found, [['127.0.0.1'], []]);
});
