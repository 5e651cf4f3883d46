import { once } from 'node:events';
import { createServer } from 'node:http';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { freePort } from '../../testing/ports.ts';
import { HealthServers, listenAt } from './health-servers.ts';

void t.test('a health port that was in use opens at the next sync', async (t) => {
  const port = await freePort();
  const other = createServer().listen(port);
  await once(other, 'listening');
  const servers = new HealthServers(silentLog);
  t.teardown(() => servers.stop());
  const wanted = new Map([[port, { namespace: 'n', name: 'web', localEndpoints: 1 }]]);
  servers.set(wanted);
  await once(other.close(), 'close');
  servers.set(wanted);
  t.hasStrict(await (await fetch(`http://127.0.0.1:${port}`)).json(), { localEndpoints: 1 });
});

void t.test('listenAt refuses an address without a port', async (t) => {
  await t.rejects(listenAt(createServer(), 'localhost'), { message: 'cannot listen on localhost: it has no port' });
});
