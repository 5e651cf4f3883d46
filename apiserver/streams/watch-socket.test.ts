import { once } from 'node:events';
import t from 'tap';
import { WebSocket } from 'ws';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';

void t.test('a watch over WebSocket sends one message for each event', async (t) => {
  const etcd = new MemoryEtcd().client();
  for (const key of ['/x/1', '/x/2']) {
    await etcd.write({ guards: [], operations: [{ put: { key, value: new Uint8Array() } }] });
  }
  const server = await startTestServer({ etcdClient: etcd });
  t.teardown(() => server.stop());
  const { admin, ca } = server;
  const identity = await ca.issue('O=system:masters,CN=a');
  const open = (query: string, protocols: string[] = [], headers = {}): WebSocket =>
    new WebSocket(`wss://127.0.0.1:${server.server.port}${configMaps}?watch=true&${query}`, protocols, {
      ca: ca.cert,
      ...identity,
      headers,
    });
  for (const name of ['a', 'b']) {
    await admin.request('POST', configMaps, { body: { metadata: { name }, data: { k: 'v'.repeat(1000) } } });
  }

  await t.test('JSON events arrive as text messages, existing objects first, until the watch ends', async (t) => {
    const socket = open('labelSelector=!hidden&timeoutSeconds=3');
    const seen: string[] = [];
    socket.on('message', (data: Buffer, isBinary) => {
      const { type, object } = JSON.parse(String(data));
      seen.push(`${isBinary ? 'binary' : 'text'} ${type} ${object.metadata.name}`);
      if (seen.length === 2) void admin.request('POST', configMaps, { body: { metadata: { name: 'c' } } });
    });
    const [code] = await once(socket, 'close');
    t.equal(code, 1000);
    t.strictSame(seen, ['text ADDED a', 'text ADDED b', 'text ADDED c']);
  });

  await t.test('protobuf events are binary, without a length prefix, and the subprotocol is echoed', async (t) => {
    const accept = 'application/vnd.kubernetes.protobuf;stream=watch';
    const socket = open('fieldSelector=metadata.name=a', ['mine'], { accept });
    const [data, isBinary] = (await once(socket, 'message')) as [Buffer, boolean];
    t.equal(socket.protocol, 'mine');
    t.ok(isBinary);
    t.equal(data[0], 0x0a, 'field 1 of a WatchEvent: its type');
    t.equal(data.toString('latin1', 2, 7), 'ADDED');
    socket.close();
    await once(socket, 'close');
  });

  await t.test('an error before the upgrade is a plain HTTP response', async (t) => {
    const socket = open('fieldSelector=nonsense');
    const [, response] = await once(socket, 'unexpected-response');
    t.equal(response.statusCode, 400);
    socket.on('error', () => {});
    socket.terminate();
  });

  await t.test('a watch from a compacted version gets an ERROR event', async (t) => {
    const socket = open('resourceVersion=1');
    const [data] = await once(socket, 'message');
    t.hasStrict(JSON.parse(String(data)), { type: 'ERROR', object: { code: 410, reason: 'Expired' } });
    await once(socket, 'close');
  });
});
