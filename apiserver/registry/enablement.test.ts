import t from 'tap';
import type { PodSpec } from '../../api/types/core-v1.ts';
import { enablement } from './enablement.ts';
import { readRuntimeConfig } from './runtime-config.ts';
import { startTestServer } from '../../testing/api-server.ts';

const beta = '/apis/resource.k8s.io/v1beta2/deviceclasses';
const stable = '/apis/resource.k8s.io/v1/deviceclasses';

void t.test('enabled beta versions serve the same objects as v1', async (t) => {
  const server = await startTestServer({ runtimeConfig: new Map([['api/beta', true]]) });
  t.teardown(() => server.stop());
  const { admin } = server;
  const spec = { selectors: [{ cel: { expression: 'device.driver == "gpu.example.com"' } }] };
  const body = { apiVersion: 'resource.k8s.io/v1beta2', kind: 'DeviceClass', metadata: { name: 'gpu' }, spec };
  const made = await admin.request('POST', beta, { body });
  t.match(made, { status: 201, json: { apiVersion: 'resource.k8s.io/v1beta2', spec } });
  t.match((await admin.request('GET', `${stable}/gpu`)).json, { apiVersion: 'resource.k8s.io/v1', spec });
  const patched = await admin.request('PATCH', `${stable}/gpu`, {
    body: { metadata: { labels: { a: 'b' } } },
    contentType: 'application/merge-patch+json',
  });
  t.equal(patched.status, 200);
  const { json } = await admin.request('GET', beta);
  t.hasStrict(json, { kind: 'DeviceClassList', apiVersion: 'resource.k8s.io/v1beta2' });
  t.hasStrict(json['items'], [{ metadata: { labels: { a: 'b' } } }]);

  const group = (await admin.request('GET', '/apis/resource.k8s.io')).json;
  t.hasStrict(group, { versions: [{ version: 'v1' }, { version: 'v1beta2' }], preferredVersion: { version: 'v1' } });
  t.equal((await admin.request('GET', '/openapi/v3/apis/resource.k8s.io/v1beta2')).status, 200);
  const service = await admin.request('GET', '/apis/apiregistration.k8s.io/v1/apiservices/v1beta2.resource.k8s.io');
  t.equal(service.status, 200);
});

void t.test('a beta version whose schema differs from v1 is converted for watches, and for admission', async (t) => {
  const server = await startTestServer({ runtimeConfig: new Map([['resource.k8s.io/v1beta1', true]]) });
  t.teardown(() => server.stop());
  const { admin } = server;
  const claims = (version: string): string => `/apis/resource.k8s.io/${version}/namespaces/default/resourceclaims`;
  const claim = (name: string, request: object): object => ({
    metadata: { name },
    spec: { devices: { requests: [{ name: 'r', ...request }] } },
  });
  const devices = 'gpu.deviceclass.resource.k8s.io/devices';
  const quotas = '/api/v1/namespaces/default/resourcequotas';
  const quota = { metadata: { name: 'gpus' }, spec: { hard: { [devices]: '2' } } };
  t.equal((await admin.request('POST', quotas, { body: quota })).status, 201);
  const status = { hard: { [devices]: '2' }, used: { [devices]: '0' } };
  t.equal((await admin.request('PUT', `${quotas}/gpus/status`, { body: { ...quota, status } })).status, 200);
  const body = claim('one', { exactly: { deviceClassName: 'gpu', count: 2 } });
  t.equal((await admin.request('POST', claims('v1'), { body })).status, 201);

  const { text } = await admin.request('GET', `${claims('v1beta1')}?watch=true&timeoutSeconds=1`);
  const { type, object } = JSON.parse(text.split('\n')[0] ?? '');
  t.equal(type, 'ADDED');
  t.hasStrict(object, { apiVersion: 'resource.k8s.io/v1beta1', spec: { devices: { requests: [{ count: 2 }] } } });

  const more = claim('two', { deviceClassName: 'gpu' });
  const refused = await admin.request('POST', claims('v1beta1'), { body: more });
  t.match(refused, { status: 403, text: /exceeded quota: gpus/ });
});

void t.test('a server that emulates an older Kubernetes version serves fewer resources', async (t) => {
  const server = await startTestServer({ emulatedMinor: 36 });
  t.teardown(() => server.stop());
  t.hasStrict((await server.admin.request('GET', '/version')).json, { minor: '37', emulationMinor: '36' });
  t.equal((await server.admin.request('GET', '/apis/resource.k8s.io/v1/devicetaintrules')).status, 404);
  t.equal((await server.admin.request('GET', '/apis/storagemigration.k8s.io')).status, 404);
  t.equal((await server.admin.request('GET', stable)).status, 200);
});

void t.test(
  'PodGroups need both their feature gate and their API version; a pod’s schedulingGroup needs only the gate',
  async (t) => {
    const path = '/apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups';
    const pod = {
      metadata: { name: 'p' },
      spec: { containers: [{ name: 'c', image: 'i' }], schedulingGroup: { podGroupName: 'g' } },
    };
    const runtimeConfig = new Map([['scheduling.k8s.io/v1beta1', true]]);
    const featureGates = new Map([['GenericWorkload', true]] as const);
    const cases = [
      { options: {}, status: 404, groupOfPod: undefined },
      { options: { runtimeConfig }, status: 404, groupOfPod: undefined },
      { options: { featureGates }, status: 404, groupOfPod: { podGroupName: 'g' } },
      { options: { featureGates, runtimeConfig }, status: 200, groupOfPod: { podGroupName: 'g' } },
      { options: { featureGates, runtimeConfig, emulatedMinor: 36 as const }, status: 404 },
    ];
    for (const { options, status, groupOfPod } of cases) {
      const title = JSON.stringify(options);
      const server = await startTestServer({ ...options, admission: { disable: ['ServiceAccount'] } });
      t.teardown(() => server.stop());
      t.equal((await server.admin.request('GET', path)).status, status, title);
      if (options.emulatedMinor === 36) continue;
      const { json } = await server.admin.request('POST', '/api/v1/namespaces/default/pods', { body: pod });
      t.strictSame((json['spec'] as PodSpec).schedulingGroup, groupOfPod, title);
    }
  },
);

void t.test('beta versions are not served unless enabled', async (t) => {
  const server = await startTestServer({ runtimeConfig: new Map([['apps/v1', true]]) });
  t.teardown(() => server.stop());
  t.equal((await server.admin.request('GET', beta)).status, 404);
  t.equal((await server.admin.request('GET', stable)).status, 200);
  t.match((await server.admin.request('GET', '/apis/resource.k8s.io')).json['versions'], { length: 1 });
});

void t.test('settings such as api/alpha=false affect neither custom resources nor metrics.k8s.io', (t) => {
  for (const key of ['api/all', 'api/ga', 'api/beta', 'api/alpha']) {
    const enables = enablement({ runtimeConfig: new Map([[key, false]]) });
    for (const version of ['v1', 'v1beta1', 'v1alpha1'])
      t.ok(enables('example.com', version, 'things'), `${key}, ${version}`);
    t.ok(enables('metrics.k8s.io', 'v1beta1', 'pods'), key);
    t.equal(enables('apps', 'v1', 'deployments'), key === 'api/beta' || key === 'api/alpha', key);
  }
  t.end();
});

void t.test('api/v1 names the core group, like v1', (t) => {
  const enables = enablement({ runtimeConfig: readRuntimeConfig(['api/all=false', 'api/v1=true']) });
  t.strictSame(readRuntimeConfig(['api/v1=']), readRuntimeConfig(['api/v1=true']));
  t.equal(enables('', 'v1', 'pods'), true);
  t.equal(enables('apps', 'v1', 'deployments'), false);
  t.end();
});
