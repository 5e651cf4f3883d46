import t from 'tap';
import { sparkLine, usageRows } from './usage-rows.ts';
import { nodes } from '../../client/resources.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { top } from './top.ts';

const series = (node: string, pod: string, container: string, cpuCores: (number | null)[]) => ({
  node,
  namespace: pod === '' ? '' : 'shop',
  pod,
  container,
  cpuCores,
  memoryBytes: cpuCores.map((value) => value && value * 1000),
});

void t.test('usageRows sums containers, drops pods that are gone, and falls back to metrics.k8s.io', (t) => {
  const history = {
    periodSeconds: 15,
    series: [
      series('n1', '', '', [1, 1, 1, 1, 1]),
      series('n1', 'web', 'app', [null, 0.1, 0.2, 0.3, null]),
      series('n1', 'web', 'side', [null, null, 0.1, 0.1, null]),
      series('n1', 'gone', 'app', [0.5, null, null, null, null]),
    ],
  };
  const present = [
    { namespace: 'shop', name: 'web', cpuCores: 9, memoryBytes: 9 },
    { namespace: 'shop', name: 'far', cpuCores: 2, memoryBytes: 5 },
  ];
  const rows = usageRows(history, present, 'pods');
  t.strictSame(
    rows.map(({ name, cpuCores }) => [name, cpuCores.map((value) => value && Number(value.toFixed(1)))]),
    [
      ['far', [2]],
      ['web', [null, 0.1, 0.3, 0.4, null]],
    ],
  );
  t.hasStrict(usageRows(history, [], 'nodes'), [{ name: 'n1', cpuCores: [1, 1, 1, 1, 1] }]);
  t.end();
});

void t.test('sparkLine shows the highest value if several values share one bar', (t) => {
  t.equal(sparkLine([null, null, 0, 0, 1, 8, 4, 4], 4), ' ▁█▅');
  t.equal(sparkLine([0, 0], 2), '▁▁');
  t.end();
});

void t.test('top reports the error of the metrics API if no node provides a usage history', async (t) => {
  const server = new FakeApiServer([nodes]);
  const config = JSON.stringify({
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    users: [{ name: 'u', user: {} }],
    clusters: [{ name: 'c', cluster: { server: await server.listen() } }],
  });
  t.teardown(() => server.close());
  server.store.create(nodes, '', { metadata: { name: 'n1' } });
  server.intercept = (_, path) =>
    path === '/api/v1/nodes' ? undefined : new FakeStatus(403, 'Forbidden', 'not for you');
  await t.rejects(top('pods', { kubeconfig: `${t.testdir({ config })}/config` }), /resource usage: .*not for you/);
});
