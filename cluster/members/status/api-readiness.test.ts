import { once } from 'node:events';
import { createServer } from 'node:https';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { apiReadiness } from './api-readiness.ts';
import { TestCa } from '../../../testing/certificates.ts';

type Respond = (response: ServerResponse) => unknown;

void t.test('apiReadiness gives one line for each kind of response, including a truncated one', async (t) => {
  const ca = await TestCa.make();
  const server = createServer(await ca.issue('CN=a'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const layout = { pkiDir: t.testdir({ 'ca.crt': ca.cert }) };
  const ask = (respond: Respond) => {
    server.once('request', (_, response) => respond(response));
    return apiReadiness(layout as never, (server.address() as AddressInfo).port, 30_000);
  };
  const failing =
    (name: string): Respond =>
    (response) =>
      response
        .writeHead(500)
        .end(`${'[+]ping ok\n'.repeat(50)}[-]${name} failed\n[-]shutdown failed\nreadyz check failed`);

  t.equal(await ask((response) => response.end('ok')), undefined);
  t.equal(await ask(failing('etcd')), 'API server: not ready, because it cannot read from the store');
  t.equal(await ask(failing('log')), 'API server: not ready (failed checks: log, shutdown)');
  t.equal(await ask((response) => response.write('o', () => response.socket?.end())), 'API server: aborted');
});
