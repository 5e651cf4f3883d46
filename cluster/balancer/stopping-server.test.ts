// Checks that an API server's graceful shutdown drops no request, no matter when a client connects or sends one.
import t from 'tap';
import { HttpServer } from '../../apiserver/transport/http-server.ts';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { configMaps } from '../../client/resources.ts';
import { TestCa } from '../../testing/certificates.ts';
import { within } from '../../testing/within.ts';
import { startBalancer } from './balancer.ts';

const ca = await TestCa.make();
const tls = await ca.issue('CN=localhost');
const graceMs = 600_000;

async function startServer(): Promise<HttpServer> {
  const server = new HttpServer({
    host: '127.0.0.1',
    port: 0,
    tls,
    authorities: [],
    log: silentLog,
    handle: async (ctx) => ctx.reply.send(200, 'application/json', '{}'),
    refuse: (ctx) => ctx.reply.send(400, 'text/plain', 'refused'),
  });
  await server.listen();
  return server;
}

void t.test('clients that never retry lose no write, and do not delay the shutdown', async (t) => {
  const random = seededRandom(1);
  const staying = await startServer();
  t.teardown(() => staying.close(0));
  const failures: string[] = [];
  for (let round = 0; round < 30; round++) {
    const stopping = await startServer();
    const backends = [stopping, staying].map(({ port }) => ({ port, isPaused: () => false }));
    const options = { host: '127.0.0.1', port: 0, backends: () => backends, ca: ca.cert, log: silentLog };
    const balancer = await startBalancer(options);
    const stopped = new AbortController();
    const write = async (): Promise<void> => {
      await sleep(random.next() * 30);
      const client = createKubeClient({ servers: [`https://127.0.0.1:${balancer.port}`], ca: ca.cert, token: 'any' });
      while (!stopped.signal.aborted) {
        const created = client.resource(configMaps).create({ metadata: { name: 'a' } }, 'default');
        await created.catch((error: Error) => failures.push(`round ${round}: ${error.message}`));
        await sleep(random.next() * 3);
      }
      await client.close();
    };
    const writers = Array.from({ length: 6 }, write);
    await sleep(random.next() * 60);
    await within(stopping.close(graceMs), 'the stop', 30_000).finally(() => stopped.abort());
    await Promise.all(writers);
    await balancer.stop();
  }
  t.strictSame(failures, []);
});
