import t from 'tap';
import { routesToListener, originalDestination } from './outward-encoding.ts';

const cases = [
  { name: 'port 443, as the firewall encodes it', port: 443, localPort: 61_627, remoteAddress: '192.0.2.1' },
  { name: 'the lowest port', port: 1, localPort: 61_441, remoteAddress: '192.0.2.0' },
  { name: 'the highest port', port: 65_535, localPort: 61_695, remoteAddress: '192.0.2.255' },
  {
    name: 'a connection that was not redirected keeps its port',
    port: 61_441,
    localPort: 61_441,
    remoteAddress: '10.244.1.5',
  },
];
const casesV6 = [
  { name: 'port 443, as the firewall encodes it', port: 443, localPort: 61_627, remoteAddress: '2001:db8::1' },
  { name: 'the lowest port', port: 1, localPort: 61_441, remoteAddress: '2001:db8::' },
  { name: 'the highest port', port: 65_535, localPort: 61_695, remoteAddress: '2001:db8::ff' },
  { name: 'a port that was not redirected', port: 61_441, localPort: 61_441, remoteAddress: 'fd00:10:244:1::5' },
];
for (const { name, port, ...socket } of casesV6) {
  void t.test(`originalDestination with IPv6: ${name}`, (t) => {
    t.strictSame(originalDestination({ localAddress: '2606:2800::7', ...socket }), { host: '2606:2800::7', port });
    t.end();
  });
}
for (const { name, port, ...socket } of cases) {
  void t.test(`originalDestination: ${name}`, (t) => {
    t.strictSame(originalDestination({ localAddress: '203.0.113.7', ...socket }), { host: '203.0.113.7', port });
    t.end();
  });
}

void t.test('routesToListener excludes the cluster’s IP ranges', (t) => {
  const routes = routesToListener(['10.244.0.0/16', '127.0.0.0/8']);
  t.ok(routes.includes('route replace throw 10.244.0.0/16 table local'));
  t.notOk(routes.some((route) => route.includes('127.0.0.0/8')));
  t.end();
});
