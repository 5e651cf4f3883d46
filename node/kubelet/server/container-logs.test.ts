import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { RestClient } from '../../../client/rest-client.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { eventually } from '../../../testing/eventually.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { containerState } from '../../cri/types.ts';
import { startNode } from '../testing/node.ts';
import { containerLogs } from './container-logs.ts';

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

void t.test('a followed log stays open while the runtime is unavailable, and ends with its container', async (t) => {
  const logPath = join(t.testdir({ '0.log': '' }), '0.log');
  let calls = 0;
  const call = async (): Promise<object> => {
    calls++;
    if (calls === 2) throw new GrpcError(grpcCode.unavailable, 'the runtime restarts');
    if (calls === 3) appendFileSync(logPath, '2026-01-02T03:04:05Z stdout F later\n');
    if (calls === 4) throw new GrpcError(grpcCode.notFound, 'the container was removed');
    return { status: { logPath, state: containerState.running } };
  };
  const pod = {
    spec: { containers: [{ name: 'c' }] },
    status: { containerStatuses: [{ name: 'c', containerID: 'x://1', state: { running: {} } }] },
  };
  const response = Object.assign(new PassThrough(), { headersSent: true });
  await containerLogs({
    options: { podNamed: async () => pod, cri: { call }, clock: systemClock },
    request: { method: 'GET' },
    response,
    parts: ['containerLogs', 'default', 'a', 'c'],
    query: new URLSearchParams('follow=true'),
  } as never);
  t.equal(String(response.read()), 'later\n');
  t.ok(response.writableEnded);
});
