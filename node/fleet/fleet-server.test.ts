import { tmpdir } from 'node:os';
import t from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { silentLog } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { leases, nodes, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { startFleet, type Fleet } from './fleet.ts';
import { RestClient } from '../../client/rest-client.ts';

const places = [0, 1, 2].map((i) => ({ name: `node-${i}`, podCidr: `10.9.${i}.0/24` }));

void t.test('each node of a fleet serves the logs of its pods', async (t) => {
  const ca = await TestCa.make();
  const admin = await ca.issue('O=system:masters,CN=a');
  const api = new FakeApiServer([nodes, pods, leases]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const halted = new Set<string>();
  const serving = { ...(await ca.issue('CN=system:node:nodes')), clientCa: ca.cert };
  const start = (): Promise<Fleet> =>
    startFleet({
      client,
      nodes: places,
      hostIps: ['127.0.0.1'],
      dataDir: tmpdir(),
      leaseMs: 1000,
      halted: () => new Set(halted),
      server: serving,
      log: silentLog,
    });
  let fleet = await start();
  t.teardown(async () => {
    await fleet.stop();
    await client.close();
    await api.close();
  });
  const portOf = (name: string): number =>
    (api.store.list(nodes, '') as Node[]).find(({ metadata }) => metadata?.name === name)?.status?.daemonEndpoints
      ?.kubeletEndpoint?.Port ?? 0;
  const ask = async (name: string, path: string): Promise<[number, string]> => {
    const kubelet = new RestClient({ server: `https://127.0.0.1:${portOf(name)}`, ca: ca.cert, ...admin });
    try {
      const { status, text } = await kubelet.request('GET', path);
      return [status, text];
    } finally {
      await kubelet.close();
    }
  };

  await eventually('all nodes report their ports', () => places.every(({ name }) => portOf(name) > 0));
  t.equal(new Set(places.map(({ name }) => portOf(name))).size, places.length, 'each node has its own port');
  const command = ['sh', '-c', 'echo hello; sleep 1000; echo never'];
  const containers = [{ name: 'c', image: 'busybox', command }];
  api.store.create(pods, 'x', { metadata: { name: 'a' }, spec: { nodeName: 'node-1', containers } } as Pod);
  const phase = (): string | undefined => (api.store.list(pods, 'x') as Pod[])[0]?.status?.phase;
  await eventually('the pod runs', () => phase() === 'Running');

  t.strictSame(await ask('node-1', '/containerLogs/x/a/c'), [200, 'hello\n']);
  t.strictSame((await ask('node-0', '/containerLogs/x/a/c'))[0], 404, 'another node does not have the pod');
  t.hasStrict(JSON.parse((await ask('node-1', '/runningpods'))[1]), { items: [{ metadata: { name: 'a' } }] });
  t.match(JSON.parse((await ask('node-0', '/runningpods'))[1]), { items: { length: 0 } });

  halted.add('node-1');
  fleet.look();
  await t.rejects(ask('node-1', '/healthz'), 'a halted node does not answer');
  t.strictSame(await ask('node-2', '/healthz'), [200, 'ok']);

  halted.clear();
  await fleet.stop();
  const before = portOf('node-1');
  fleet = await start();
  await eventually('the node reports its new port', () => portOf('node-1') !== before);
  t.strictSame(await ask('node-1', '/containerLogs/x/a/c'), [200, 'hello\n'], 'the log is the same after a restart');
});
