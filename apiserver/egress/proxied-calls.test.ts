/** The API server uses the configured proxy for each kind of connection. */
import { once } from 'node:events';
import { createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { targetOfClientConfig } from '../admission/webhook/target-of-client-config.ts';
import { RemoteConnections } from '../aggregation/remote-connections.ts';
import { KubeletConnections } from '../kubelet/kubelet-connections.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { TestCa } from '../../testing/certificates.ts';
import { WebhookClient } from './webhook-client.ts';
import type { ConnectProxy } from './egress-selector.ts';
import { Egress } from './egress.ts';
import { startConnectProxy, type TestProxy } from './testing/connect-proxy.ts';

const timeoutMs = 20_000;
/** no server listens at this address, so calls without the proxy fail */
const away = '127.9.9.9';

async function listen(server: ReturnType<typeof createPlainServer>): Promise<number> {
  server.on('upgrade', (_request, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: x\r\n\r\nhello');
    socket.pipe(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

void t.test('calls use the proxy for their destination', async (t) => {
  const ca = await TestCa.make();
  const pair = await ca.issue('CN=hook', { names: ['hook.default.svc'] });
  const port = await listen(createServer(pair, (_request, response) => response.end('{"by":"tls"}')));
  const plainPort = await listen(createPlainServer((_request, response) => response.end('{"by":"plain"}')));
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-egress-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const socketPath = join(folder, 'cluster.sock');
  const own = { ca: ca.cert, ...(await ca.issue('CN=proxy')) };
  const client = { ca: ca.cert, ...(await ca.issue('CN=kube-apiserver')) };

  const service = {
    service: { namespace: 'default', name: 'hook' },
    caBundle: Buffer.from(ca.cert).toString('base64'),
  };
  const store = new FakeStore();
  store.objects.set('/services', [
    { metadata: { namespace: 'default', name: 'hook' }, spec: { clusterIP: away, ports: [{ port: 443 }] } },
  ]);
  const remote = { name: 'v1.x', service: 'hook', namespace: 'default', ca: ca.cert, insecure: false, identity: '' };
  const ways: Readonly<Record<string, [to: 'cluster' | 'controlplane', call: (egress: Egress) => Promise<unknown>]>> = {
    'a webhook of a Service': [
      'cluster',
      async (egress) => {
        const target = await targetOfClientConfig(service, store, egress);
        return new WebhookClient(egress).ask(target, {}, timeoutMs);
      },
    ],
    'a webhook with a URL': [
      'controlplane',
      async (egress) => {
        const config = { url: `https://${away}/x`, caBundle: service.caBundle };
        const target = await targetOfClientConfig(config, store, egress);
        return new WebhookClient(egress).ask({ ...target, serverName: 'localhost' }, {}, timeoutMs);
      },
    ],
    'an authentication, authorization or audit webhook': [
      'controlplane',
      async (egress) => {
        const target = { url: `https://${away}/x`, ca: ca.cert, serverName: 'localhost' };
        return new WebhookClient(egress).ask(target, {}, timeoutMs);
      },
    ],
    'an extension API server': [
      'cluster',
      async (egress) => {
        const connections = new RemoteConnections({}, egress);
        const options = { method: 'GET', body: null, headers: {}, timeoutMs } as const;
        const answer = await connections.ask(remote as never, `https://${away}/x`, options);
        t.teardown(() => connections.close());
        return answer.body.json();
      },
    ],
    'a kubelet': [
      'cluster',
      async (egress) => {
        const kubelets = new KubeletConnections({}, store, egress);
        const { signal } = new AbortController();
        const answer = await kubelets.ask({ host: away, port: 443 }, '/x', { signal });
        t.teardown(() => kubelets.close());
        return answer.body.json();
      },
    ],
    'a pod that speaks plain HTTP': [
      'cluster',
      async (egress) => {
        const kubelets = new KubeletConnections({}, store, egress);
        const { signal } = new AbortController();
        const options = { method: 'GET', body: null, headers: {}, signal } as const;
        const answer = await kubelets.pass(false, `http://${away}/x`, options);
        t.teardown(() => kubelets.close());
        return answer.body.json();
      },
    ],
    'an upgraded connection': [
      'cluster',
      (egress) => upgrade(egress, 'https:', { ca: ca.cert, servername: 'localhost' }),
    ],
    'an upgraded connection without TLS': ['cluster', (egress) => upgrade(egress, 'http:')],
  };

  const places: [name: string, proxy: TestProxy, way: ConnectProxy][] = [];
  const add = async (name: string, start: Promise<TestProxy>, way: (port: number) => ConnectProxy): Promise<void> => {
    const proxy = await start;
    t.teardown(() => proxy.stop());
    places.push([name, proxy, way(proxy.port)]);
  };
  await add('a unix socket', startConnectProxy({ socketPath }), () => ({ socketPath }));
  await add('a port', startConnectProxy(), (port) => ({ host: '127.0.0.1', port }));
  await add('TLS', startConnectProxy({ tls: own }), (port) => ({ host: '127.0.0.1', port, tls: client }));

  for (const [name, proxy, way] of places) {
    for (const [what, [destination, call]] of Object.entries(ways)) {
      proxy.asked.length = 0;
      proxy.routes.set(`${away}:443`, port).set(`${away}:80`, plainPort);
      t.match(
        await call(new Egress({ [destination]: way })),
        { by: /tls|plain|echo/ },
        `${what}, through a proxy reached via ${name}`,
      );
      t.match(proxy.asked, [/^127\.9\.9\.9:(443|80)$/], `${what} is reached through the proxy`);
      proxy.routes.clear();
      await t.rejects(call(new Egress({ [destination]: way })), /proxy error from .* code 502: 502 no such route/);
    }
  }
  const [what] = Object.keys(ways);
  await t.rejects(
    ways[what!]![1](new Egress({ controlplane: places[0]![2] })),
    /connection refused/,
    'a call to the cluster does not use the control plane proxy',
  );
});

async function upgrade(egress: Egress, protocol: string, tls?: object): Promise<unknown> {
  const headers = { connection: 'Upgrade', upgrade: 'x' };
  const url = new URL(`${protocol}//${away}/x`);
  const answer = await egress.dialUpgrade({ url, method: 'GET', headers, timeoutMs, ...(tls && { tls }) });
  if (answer.kind !== 'upgraded') throw new Error('no upgrade');
  const { socket, head } = answer;
  let text = head.toString();
  socket.write(' echo');
  while (text !== 'hello echo') text += String((await once(socket, 'data'))[0]);
  socket.destroy();
  return { by: 'echo' };
}
