import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { Egress } from '../egress/egress.ts';
import { RemoteConnections } from './remote-connections.ts';
import type { RemoteService } from './remote-services.ts';

/** Starts an extension server, and returns a function that sends it a request. */
async function serving(t: Test, listener: RequestListener) {
  const server = createServer(await (await TestCa.make()).issue('CN=a'), listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connections = new RemoteConnections({}, new Egress());
  t.teardown(() => {
    server.close().closeAllConnections();
    return connections.close();
  });
  const service = { name: 'a', service: 'a', namespace: 'b', insecure: true } as RemoteService;
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return (method: 'GET' | 'POST') => connections.ask(service, url, { method, headers: {}, timeoutMs: 30_000 });
}

void t.test('open watches of an extension server do not block other requests', { timeout: 60_000 }, async (t) => {
  const ask = await serving(t, (_, response) => void response.write('x'));
  for (let i = 0; i < 50; i++) {
    const answer = await ask('GET');
    answer.body.on('error', () => {});
    t.equal(answer.statusCode, 200);
  }
});

void t.test('a GET is sent again if the server closes the connection without an answer', async (t) => {
  let requests = 0;
  const ask = await serving(t, ({ socket }, response) => {
    if (++requests === 2) response.end();
    else socket.destroy();
  });
  t.equal((await ask('GET')).statusCode, 200);
  await t.rejects(ask('POST'));
  t.equal(requests, 3, 'a write is sent only once');
});
