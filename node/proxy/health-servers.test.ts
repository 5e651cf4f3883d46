import { once } from 'node:events';
import { createServer } from 'node:http';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { freePort } from '../../testing/ports.ts';
import { HealthServers, healthPortOf, listenAt } from './health-servers.ts';

void t.test('a health port that was in use opens once it is free, without another sync', async (t) => {
  const port = await freePort();
  const other = createServer().listen(port);
  await once(other, 'listening');
  const clock = new TestClock();
  const servers = new HealthServers(silentLog, clock);
  t.teardown(() => servers.stop());
  const wanted = new Map([[port, { namespace: 'n', name: 'web', localEndpoints: 1 }]]);
  servers.set(wanted);
  await once(other.close(), 'close');
  clock.advance(2000);
  t.hasStrict(await (await fetch(`http://127.0.0.1:${port}`)).json(), { localEndpoints: 1 });
});

void t.test('listenAt refuses an address without a port', async (t) => {
  await t.rejects(listenAt(createServer(), 'localhost'), { message: 'cannot listen on localhost: it has no port' });
});

void t.test('the health port of a Service with another proxy stays free for that proxy', async (t) => {
  const spec = { type: 'LoadBalancer', clusterIP: '10.96.0.9', externalTrafficPolicy: 'Local', healthCheckNodePort: 1 };
  const labels = { 'service.kubernetes.io/service-proxy-name': 'other' };
  t.equal(healthPortOf({ spec }), 1);
  t.equal(healthPortOf({ metadata: { labels }, spec }), undefined);
});
