import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { Egress } from '../egress/egress.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { KubeletConnections } from './kubelet-connections.ts';

void t.test('requests to kubelets use the latest CA', async (t) => {
  const ca = await TestCa.make();
  const other = await TestCa.make('CN=other');
  const kubelet = createServer(await ca.issue('CN=n1'), (_, response) => response.end('ok'));
  await once(kubelet.listen(0, '127.0.0.1'), 'listening');
  let pem = { ca: other.cert };
  const connections = new KubeletConnections({ current: () => pem }, new FakeStore(), new Egress());
  t.teardown(() => {
    kubelet.close().closeAllConnections();
    return connections.close();
  });
  const location = { host: '127.0.0.1', port: (kubelet.address() as AddressInfo).port };
  const ask = async () => (await connections.ask(location, '/', { signal: new AbortController().signal })).body.text();
  await t.rejects(ask(), /certificate/);
  pem = { ca: ca.cert };
  t.equal(await ask(), 'ok');
  pem = { ca: other.cert };
  await t.rejects(ask(), /certificate/, 'the open connection is not used again');
});
