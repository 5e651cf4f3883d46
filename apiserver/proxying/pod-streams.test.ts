import t from 'tap';
import { WebSocket } from 'ws';
import { startTestServer } from '../../testing/api-server.ts';

void t.test('an invalid frame in an exec to an unreachable node closes only that WebSocket', async (t) => {
  const server = await startTestServer();
  const { admin, ca } = server;
  t.teardown(() => server.stop());
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: 1 } },
  };
  await admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'gone' }, status } });
  const spec = { nodeName: 'gone', containers: [{ name: 'c', image: 'i' }] };
  const pods = '/api/v1/namespaces/default/pods';
  await admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', {
    body: { metadata: { name: 'default' } },
  });
  const made = await admin.request('POST', pods, { body: { metadata: { name: 'p' }, spec } });
  t.equal(made.status, 201, made.text);
  const url = `wss://127.0.0.1:${server.server.port}${pods}/p/exec?command=ls&stdout=true`;
  const client = new WebSocket(url, 'v5.channel.k8s.io', { ca: ca.cert, ...(await ca.issue('O=system:masters,CN=a')) });
  client.on('error', () => {});
  // send a frame with reserved bits set, right after the upgrade
  client.once('upgrade', ({ socket }) => void socket.write(Buffer.from([0xff, 0x80, 0, 0, 0, 0])));
  await new Promise((resolve) => client.once('close', resolve));
  t.equal((await admin.request('GET', '/readyz')).status, 200);
});

void t.test('nodes/proxy refuses another port than the kubelet’s if it cannot check the node’s address', async (t) => {
  const { admin, stop } = await startTestServer();
  t.teardown(stop);
  // the resolver refuses this name without a query
  const status = { addresses: [{ type: 'Hostname', address: 'a..b' }] };
  await admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' }, status } });
  t.equal((await admin.request('GET', '/api/v1/nodes/n:81/proxy/')).status, 400);
});
