import t from 'tap';
import { RestClient } from '../../../client/rest-client.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';

void t.test('a kubelet serves the log of a container that it has reported, even if its own watch lags', async (t) => {
  const ca = await TestCa.make();
  const serving = { ...(await ca.issue('CN=system:node:n1')), clientCa: ca.cert, port: 0 };
  const node = await startNode(t, { server: serving });
  const { store } = node.server;
  const watch = store.watch.bind(store);
  store.watch = (from, send) => watch(from, (event) => (event.type === 'MODIFIED' ? undefined : send(event)));
  await node.restart();
  node.create('a', { containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', 'echo hello; sleep 1000'] }] });
  await eventually('the pod runs', () => node.phase('a') === 'Running');
  const admin = await ca.issue('O=system:masters,CN=a');
  const kubelet = new RestClient({ server: `https://127.0.0.1:${node.kubelet.port}`, ca: ca.cert, ...admin });
  t.teardown(() => kubelet.close());
  const log = () => kubelet.request('GET', '/containerLogs/default/a/c?timestamps=true');
  t.equal((await log()).status, 200);
  await eventually('the log has a line', async () => (await log()).text !== '');
  t.match((await log()).text, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z hello\n$/, 'a timestamp has nine digits');
});
