import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import t from 'tap';
import { balancerReadiness } from './balancer-readiness.ts';

void t.test('the balancer is ready once its own process listens on its port', async (t) => {
  const server = createServer((client) => client.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  t.equal(await balancerReadiness(port, process.pid), undefined);
  t.match(await balancerReadiness(port, process.ppid), new RegExp(`listens on port ${port}`));
  server.close();
  await once(server, 'close');
  t.match(await balancerReadiness(port, process.pid), /takes no connections/);
});
