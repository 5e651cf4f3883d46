import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';
import { eventually } from '../../../testing/eventually.ts';
import { cronTabs, definitionsPath, waitServed } from '../../testing/custom-definitions.ts';
import type { RestAnswer } from '../../../client/rest-client.ts';

const registration = '/apis/admissionregistration.k8s.io/v1';
const tabs = '/apis/stable.example.com/v1/namespaces/default/crontabs';
const configMaps = '/api/v1/namespaces/default/configmaps';

const jsonPatch = (expression: string): object => ({ patchType: 'JSONPatch', jsonPatch: { expression } });
const configuration = (expression: string): object => ({
  patchType: 'ApplyConfiguration',
  applyConfiguration: { expression },
});

/** Each policy applies to the objects whose label `policy` has its name. */
const policies: Readonly<Record<string, { readonly mutation: object; readonly spec?: object }>> = {
  empty: { mutation: jsonPatch('false ? [JSONPatch{op: "remove", path: "/spec"}] : []') },
  test: { mutation: jsonPatch('[JSONPatch{op: "test", path: "/spec/image", value: "other"}]') },
  'null-value': { mutation: jsonPatch('[JSONPatch{op: "add", path: "/spec/cronSpec", value: null}]') },
  'null-field': { mutation: configuration('Object{spec: Object.spec{image: null}}') },
  orphan: { mutation: jsonPatch('[JSONPatch{op: "add", path: "/metadata/annotations/a", value: "b"}]') },
  unknown: {
    mutation: jsonPatch('[JSONPatch{op: "add", path: "/dta", value: {}}]'),
    spec: { failurePolicy: 'Ignore' },
  },
  move: { mutation: configuration('Object{metadata: Object.metadata{namespace: "kube-system"}}') },
  again: {
    mutation: configuration('Object{spec: Object.spec{image: object.spec.image + "+"}}'),
    spec: { reinvocationPolicy: 'IfNeeded' },
  },
};

void t.test('mutating policies give the results of kube-apiserver', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  await admin.request('POST', definitionsPath, { body: cronTabs() });
  await waitServed(admin, 'crontabs.stable.example.com');
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }];
  for (const [name, { mutation, spec }] of Object.entries(policies)) {
    const matchConstraints = { resourceRules, objectSelector: { matchLabels: { policy: name } } };
    const policy = { reinvocationPolicy: 'Never', matchConstraints, mutations: [mutation], ...spec };
    const made = await admin.request('POST', `${registration}/mutatingadmissionpolicies`, {
      body: { metadata: { name }, spec: policy },
    });
    t.equal(made.status, 201, name);
    await admin.request('POST', `${registration}/mutatingadmissionpolicybindings`, {
      body: { metadata: { name }, spec: { policyName: name } },
    });
  }
  const metadata = (policy: string): object => ({ name: 'a', labels: { policy } });
  const tab = (policy: string): Promise<RestAnswer> =>
    admin.request('POST', `${tabs}?dryRun=All`, {
      body: { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata: metadata(policy), spec: { image: 'i' } },
    });
  const configMap = (policy: string): Promise<RestAnswer> =>
    admin.request('POST', configMaps, { body: { metadata: metadata(policy) } });
  await eventually('the last policy applies', async () => (await tab('again')).text.includes('i+'));

  const cronSpec = '5 0 * * *';
  t.strictSame((await tab('empty')).json['spec'], { image: 'i', cronSpec }, 'an empty patch changes nothing');
  t.strictSame((await tab('test')).json['spec'], { image: 'i', cronSpec }, 'a failed test changes nothing');
  t.strictSame((await tab('null-value')).json['spec'], { image: 'i', cronSpec }, 'null gets the default');
  t.match((await tab('null-field')).json, { code: 403, message: /Object.spec.image is null/ });
  t.match((await tab('orphan')).json['message'], /JSON Patch: add .* missing path: "\/metadata\/annotations\/a"/);
  t.strictSame((await tab('again')).json['spec'], { image: 'i++', cronSpec }, 'IfNeeded reruns after its own change');
  t.hasStrict((await configMap('unknown')).json, {
    code: 500,
    message: 'Internal error occurred: strict decoding error: unknown field "dta"',
  });
  t.equal((await configMap('move')).status, 400, 'a new object stays in the namespace of the request');
  await configMap('none');
  const moved = await admin.request('PUT', `${configMaps}/a`, { body: { metadata: metadata('move') } });
  t.equal(moved.status, 400, 'and so does a changed one');
});
