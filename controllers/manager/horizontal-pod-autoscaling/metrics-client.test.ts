import t from 'tap';
import type { MetricSpec } from '../../../api/types/autoscaling-v2.ts';
import { systemClock } from '../../../base/clock.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { wrongTypeFaults } from '../../../testing/wrong-types.ts';
import { MetricsClient } from './metrics-client.ts';
import { readScale } from './scale-client.ts';
import { ServedKinds } from './served-kinds.ts';
import { cpuShare } from './testing/target.ts';

const timestamp = '2026-01-02T03:04:05Z';
const atMs = Date.parse(timestamp);
const query = { namespace: 'shop', selector: 'app=web' };
const target = { type: 'AverageValue', averageValue: '10' };
const groupOf = (name: string, version: string) => ({ versions: [{ version }], preferredVersion: { version }, name });

/** Answers GET requests from a table. Everything else is 404, as for an API that is not served. */
function clientWith(answers: Readonly<Record<string, object>>): { metrics: MetricsClient; asked: string[] } {
  const asked: string[] = [];
  const client = {
    request: (_method: string, path: string) => {
      asked.push(decodeURIComponent(path));
      const answer = answers[path.split('?')[0] ?? ''];
      return answer ? Promise.resolve(answer) : Promise.reject(new ApiError(404, '', `GET ${path}: HTTP 404`));
    },
  } as unknown as KubeClient;
  return { metrics: new MetricsClient(client, new ServedKinds(client, systemClock)), asked };
}

const fetchOne = async (metrics: MetricsClient, spec: MetricSpec) => (await metrics.fetch([spec], query)).get(spec);

void t.test('the client sums the usage of a pod’s containers, and skips a pod if one has no metric', async (t) => {
  const measured = (name: string, ...cpu: (string | undefined)[]) => ({
    metadata: { name },
    timestamp,
    window: '15.5s',
    containers: cpu.map((amount, i) => ({ name: `c${i}`, usage: amount === undefined ? {} : { cpu: amount } })),
  });
  const items = [measured('a', '250m', '1'), measured('b', '1', undefined)];
  const { metrics, asked } = clientWith({ '/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods': { items } });
  const sample = { atMs, windowMs: 15_500 };
  t.strictSame(await fetchOne(metrics, cpuShare(50)), { samples: new Map([['a', { ...sample, value: 1250n }]]) });
  t.match(asked, [/labelSelector=app=web$/]);
  const ofContainer = { type: 'ContainerResource', containerResource: { name: 'cpu', container: 'c0', target } };
  t.strictSame(await fetchOne(metrics, ofContainer), {
    samples: new Map([
      ['a', { ...sample, value: 250n }],
      ['b', { ...sample, value: 1000n }],
    ]),
  });
});

void t.test('the client reads custom metrics of pods and objects in the served API version', async (t) => {
  const root = '/apis/custom.metrics.k8s.io/v1beta1/namespaces/shop';
  const networking = { groupVersion: 'networking.k8s.io/v1', resources: [{ name: 'ingresses', kind: 'Ingress' }] };
  const { metrics, asked } = clientWith({
    '/apis/custom.metrics.k8s.io': groupOf('custom.metrics.k8s.io', 'v1beta1'),
    '/apis/custom.metrics.k8s.io/v1beta1': { groupVersion: 'custom.metrics.k8s.io/v1beta1', resources: [] },
    '/apis/networking.k8s.io': groupOf('networking.k8s.io', 'v1'),
    '/apis/networking.k8s.io/v1': networking,
    [`${root}/pods/*/requests`]: {
      items: [{ describedObject: { name: 'a' }, timestamp, window: 30, value: '1500m' }],
    },
    [`${root}/ingresses.networking.k8s.io/main/requests`]: { items: [{ timestamp, value: '7' }] },
    [`${root}/metrics/requests`]: { items: [{ timestamp, value: '8' }] },
  });
  const metric = { name: 'requests', selector: { matchLabels: { path: 'cart' } } };
  t.strictSame(await fetchOne(metrics, { type: 'Pods', pods: { metric, target } }), {
    samples: new Map([['a', { value: 1500n, atMs, windowMs: 30_000 }]]),
  });
  t.match(asked.at(-1), /\?labelSelector=app=web&metricLabelSelector=path=cart$/);
  const ofObject = (apiVersion: string, kind: string): MetricSpec => ({
    type: 'Object',
    object: { describedObject: { apiVersion, kind, name: 'main' }, metric: { name: 'requests' }, target },
  });
  t.strictSame(await fetchOne(metrics, ofObject('networking.k8s.io/v1', 'Ingress')), { values: [7000n] });
  t.strictSame(await fetchOne(metrics, ofObject('v1', 'Namespace')), { values: [8000n] });
  t.match(await fetchOne(metrics, ofObject('example.com/v1', 'Thing')), {
    error: /unable to map kind Thing.example.com to resource: no matches for kind "Thing" in group "example.com"$/,
  });
});

void t.test('the client reads external metrics', async (t) => {
  const path = '/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/jobs';
  const { metrics, asked } = clientWith({ [path]: { items: [{ value: '3' }, { value: '250m' }] } });
  const metric = { name: 'jobs', selector: { matchLabels: { queue: 'mail' } } };
  t.strictSame(await fetchOne(metrics, { type: 'External', external: { metric, target } }), { values: [3000n, 250n] });
  t.match(asked, [/\?labelSelector=queue=mail$/]);
});

void t.test('the client’s errors have the texts of kube-controller-manager', async (t) => {
  const { metrics } = clientWith({ '/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/none': {} });
  const missing = 'the server could not find the requested resource';
  const cases: [spec: MetricSpec, error: string][] = [
    [cpuShare(50), `unable to fetch metrics from resource metrics API: ${missing} (get pods.metrics.k8s.io)`],
    [
      { type: 'Pods', pods: { metric: { name: 'requests' }, target } },
      'unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered',
    ],
    [
      { type: 'External', external: { metric: { name: 'jobs' }, target } },
      `unable to fetch metrics from external metrics API: ${missing} (get jobs.external.metrics.k8s.io)`,
    ],
    [
      { type: 'External', external: { metric: { name: 'none' }, target } },
      'no metrics returned from external metrics API',
    ],
  ];
  for (const [spec, error] of cases) t.strictSame(await fetchOne(metrics, spec), { error });
});

void t.test('in a list of metrics, a wrong type fails the call and null counts as absent', async (t) => {
  const custom = '/apis/custom.metrics.k8s.io';
  const check = async (spec: MetricSpec, path: string, valid: object): Promise<void> => {
    const use = async (answer: unknown) => {
      const { metrics } = clientWith({
        [custom]: groupOf('custom.metrics.k8s.io', 'v1beta2'),
        [`${custom}/v1beta2`]: { resources: null },
        [path]: Promise.resolve(answer),
      });
      const fetched = await fetchOne(metrics, spec);
      if (fetched && 'error' in fetched) throw new Error(fetched.error);
      return fetched;
    };
    t.strictSame(await wrongTypeFaults({ items: [valid] }, use, { quantities: ['cpu', 'value'] }), []);
  };
  const containers = [{ name: 'c', usage: { cpu: '1' } }];
  const resource = { type: 'Resource', resource: { name: 'cpu', target } };
  const ofPod = { metadata: { name: 'a' }, timestamp, window: '15s', containers };
  await check(resource, '/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods', ofPod);
  const source = { metric: { name: 'm' }, target };
  const value = { describedObject: { name: 'a' }, timestamp, windowSeconds: 30, value: '2' };
  await check({ type: 'Pods', pods: source }, `${custom}/v1beta2/namespaces/shop/pods/*/m`, value);
  await check({ type: 'External', external: source }, '/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/m', value);
});

void t.test('in a target’s discovery and scale, a wrong type fails the call and null counts as absent', async (t) => {
  const use = (list: unknown, scale: unknown) => {
    const request = (_method: string, path: string) => Promise.resolve(path === '/api/v1' ? list : scale);
    const client = { request } as unknown as KubeClient;
    return readScale(client, new ServedKinds(client, systemClock), 'shop', { kind: 'Thing', name: 'a' });
  };
  const list = { resources: [{ name: 'things', kind: 'Thing', namespaced: true }] };
  const scale = { spec: { replicas: 2 }, status: { replicas: 2, selector: 'a=b' } };
  t.strictSame(await wrongTypeFaults(list, (answer) => use(answer, scale)), []);
  t.strictSame(await wrongTypeFaults(scale, (answer) => use(list, answer)), []);
});
