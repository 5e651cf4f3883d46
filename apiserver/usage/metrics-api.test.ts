import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';

const run = promisify(execFile);
const start = '2026-01-02T03:04:05Z';

async function create(server: TestServer, path: string, object: KubeObject): Promise<KubeObject> {
  const answer = await server.admin.request('POST', path, { body: object });
  if (answer.status !== 201) throw new Error(answer.text);
  const { status } = object;
  if (status === undefined) return answer.json;
  const at = `${path}/${object.metadata?.name}/status`;
  const written = await server.admin.request('PUT', at, { body: { ...answer.json, status } });
  if (written.status !== 200) throw new Error(written.text);
  return written.json;
}

const pods = '/api/v1/namespaces/default/pods';
const nodeOf = (name: string): KubeObject => ({
  metadata: { name },
  status: { nodeInfo: { containerRuntimeVersion: 'kuorum-embedded://0.1.0-simulated' } },
});
const podOf = (name: string, options: { annotations?: Record<string, string>; owner?: KubeObject } = {}) => {
  const { annotations, owner } = options;
  const reference = owner && {
    apiVersion: 'apps/v1',
    kind: owner.kind ?? '',
    name: owner.metadata?.name ?? '',
    uid: owner.metadata?.uid ?? '',
    controller: true,
  };
  return {
    metadata: {
      name,
      labels: { app: name.replace(/-.*/, '') },
      ...(annotations && { annotations }),
      ...(reference && { ownerReferences: [reference] }),
    },
    spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'nginx' }] },
    status: {
      phase: 'Running',
      startTime: start,
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: start }],
      containerStatuses: [
        {
          name: 'c',
          image: 'nginx',
          imageID: '',
          ready: true,
          restartCount: 0,
          containerID: 'kuorum-embedded://1',
          state: { running: { startedAt: start } },
        },
      ],
    },
  };
};

void t.test('kubectl top shows the CPU and memory usage of simulated pods and nodes', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const kubeconfig = await server.kubeconfig();
  const kubectl = async (...args: string[]): Promise<string[][]> => {
    const { stdout } = await run('kubectl', ['--kubeconfig', kubeconfig, ...args]);
    return stdout
      .trim()
      .split('\n')
      .map((line) => line.trim().split(/\s+/));
  };
  await create(server, '/api/v1/nodes', nodeOf('n1'));
  await create(server, '/api/v1/nodes', nodeOf('n2'));
  await create(server, '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  await create(server, pods, podOf('busy', { annotations: { 'kuorum.dev/simulate': 'cpu=250m memory=64Mi' } }));
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image: 'nginx' }] } };
  const spec = { selector: { matchLabels: { app: 'web' } }, template };
  const owner = await create(server, '/apis/apps/v1/namespaces/default/replicasets', {
    metadata: { name: 'web', annotations: { 'kuorum.dev/load': 'cpu=1' } },
    spec,
  });
  for (const name of ['web-1', 'web-2']) {
    await create(server, pods, podOf(name, { owner: { ...owner, kind: 'ReplicaSet' } }));
  }
  t.strictSame(await kubectl('top', 'pods', '--no-headers'), [
    ['busy', '250m', '64Mi'],
    ['web-1', '500m', '10Mi'],
    ['web-2', '500m', '10Mi'],
  ]);
  t.strictSame(await kubectl('top', 'pods', '--no-headers', '-l', 'app=busy'), [['busy', '250m', '64Mi']]);
  t.hasStrict(await kubectl('top', 'nodes', '--no-headers'), [
    ['n1', '1250m'],
    ['n2', '0m'],
  ]);
  t.hasStrict(await kubectl('get', 'podmetrics', 'busy'), [
    ['NAME', 'CPU', 'MEMORY', 'WINDOW'],
    ['busy', '250m', '64Mi', '1s'],
  ]);
  const { json: history } = await server.admin.request('GET', '/api/v1/nodes/n1/proxy/usageHistory?range=hour');
  const { series } = history as unknown as { series: { pod: string; cpuCores: number[]; memoryBytes: number[] }[] };
  const oldest = series.map(({ pod, cpuCores, memoryBytes }) => [pod, cpuCores[0], memoryBytes[0]]);
  const mebibyte = 2 ** 20;
  t.strictSame(
    oldest.sort(([a = ''], [b = '']) => String(a).localeCompare(String(b))),
    [
      ['', 0.252, 84 * mebibyte],
      ['busy', 0.25, 64 * mebibyte],
      ['web-1', 0.001, 10 * mebibyte],
      ['web-2', 0.001, 10 * mebibyte],
    ],
    'the history begins an hour ago, before the load annotation applied to the web pods',
  );
  const ask = (path: string, method = 'GET') => server.admin.request(method, `/apis/metrics.k8s.io/${path}`);
  t.hasStrict((await ask('v1/namespaces/default/pods/busy')).json, {
    kind: 'PodMetrics',
    apiVersion: 'metrics.k8s.io/v1',
    metadata: { name: 'busy', namespace: 'default', labels: { app: 'busy' } },
    containers: [{ name: 'c', usage: { cpu: '250m', memory: '64Mi' } }],
  });
  t.match((await ask('v1beta1/pods')).json, { kind: /^PodMetricsList$/, items: { length: 3 } });
  for (const [path, status, method] of [
    ['v1/nodes/none', 404],
    ['v1/nodes?labelSelector=%21%21', 400],
    ['v1/pods?watch=1', 405],
    ['v1/nodes/n1', 405, 'DELETE'],
    ['v1/things', 404],
  ] as const) {
    t.equal((await ask(path, method)).status, status, path);
  }
});

void t.test('the built-in metrics API is not served if an APIService claims its group', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const groups = async (): Promise<string> => (await server.admin.request('GET', '/apis')).text;
  t.match(await groups(), 'metrics.k8s.io/v1');
  t.equal((await server.admin.request('GET', '/apis/metrics.k8s.io/v1/nodes')).status, 200);
  const claim = {
    metadata: { name: 'v1beta1.metrics.k8s.io' },
    spec: {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      insecureSkipTLSVerify: true,
      service: { name: 'metrics-server', namespace: 'kube-system' },
    },
  };
  const path = '/apis/apiregistration.k8s.io/v1/apiservices';
  await create(server, path, claim);
  t.equal((await server.admin.request('GET', '/apis/metrics.k8s.io/v1/nodes')).status, 404);
  t.equal((await server.admin.request('GET', '/apis/metrics.k8s.io/v1beta1/nodes')).status, 503);
  t.notMatch(await groups(), 'metrics.k8s.io/v1');
  await server.admin.request('DELETE', `${path}/v1beta1.metrics.k8s.io`);
  t.equal((await server.admin.request('GET', '/apis/metrics.k8s.io/v1/nodes')).status, 200);
});

void t.test('a request for pod metrics does not hang on a cycle of ownerReferences', async (t) => {
  const server = await startTestServer({ admission: { disable: ['ServiceAccount'] } });
  t.teardown(() => server.stop());
  const revisions = '/apis/apps/v1/namespaces/default/controllerrevisions';
  const owner = await create(server, revisions, { metadata: { name: 'loop' }, revision: 1, data: {} });
  const pod = await create(server, pods, podOf('web', { owner }));
  const body = { ...owner, metadata: { ...owner.metadata, ownerReferences: pod.metadata?.ownerReferences } };
  t.equal((await server.admin.request('PUT', `${revisions}/loop`, { body })).status, 200);
  const { json } = await server.admin.request('GET', '/apis/metrics.k8s.io/v1/pods?timeout=10s');
  t.match(json, { items: { length: 1 } });
});
