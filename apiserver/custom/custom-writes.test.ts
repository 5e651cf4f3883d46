/** Writes that tools and operators send to existing objects. The expected values are those of kube-apiserver 1.37. */
import t from 'tap';
import type { RestAnswer } from '../../client/rest-client.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { largeBytes } from '../storage/large-bytes.ts';
import { definitionsPath, waitServed } from '../testing/custom-definitions.ts';

const server = await startTestServer();
t.teardown(() => server.stop());
const { admin } = server;

const text = { type: 'string' };
const integer = { type: 'integer' };
const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const template = { ...open, 'x-kubernetes-embedded-resource': true };
const versionWith = (name: string, fields: object): object => ({
  name,
  served: true,
  storage: name === 'v1',
  additionalPrinterColumns: [{ name: 'Owner', type: 'string', jsonPath: '.spec.extra.owner' }],
  subresources: { status: {}, scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' } },
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        spec: { type: 'object', properties: { size: integer, note: text, template, ...fields } },
        status: { type: 'object', properties: { size: integer } },
      },
    },
  },
});
await admin.request('POST', definitionsPath, {
  body: {
    metadata: { name: 'apps.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'apps', kind: 'App' },
      versions: [
        versionWith('v1', { mode: text, extra: open }),
        versionWith('v2', { mode: { ...text, default: 'fast' }, extra: template }),
      ],
    },
  },
});
await waitServed(admin, 'apps.example.com');

const pathOf = (name: string, version = 'v1'): string => `/apis/example.com/${version}/apps/${name}`;
const merge = (path: string, body: object): Promise<RestAnswer> =>
  admin.request('PATCH', path, { body, contentType: 'application/merge-patch+json' });
const apply = (name: string, spec: object, metadata: object = {}, version = 'v1'): Promise<RestAnswer> =>
  admin.request('PATCH', `${pathOf(name, version)}?fieldManager=operator`, {
    body: { apiVersion: `example.com/${version}`, kind: 'App', metadata: { name, ...metadata }, spec },
    contentType: 'application/apply-patch+yaml',
  });
/** A large object takes another way through the server. */
const notes = { small: '', large: 'x'.repeat(largeBytes) };

void t.test('a patch may not clear the resourceVersion if a PUT of the kind needs one', async (t) => {
  const message = /is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update$/;
  for (const [name, note] of Object.entries(notes)) {
    await apply(name, { note });
    for (const resourceVersion of [null, '', '0']) {
      const metadata = { resourceVersion };
      t.match((await merge(pathOf(name), { metadata })).json, { code: 422, message });
      t.match((await merge(pathOf(`${name}/status`), { metadata })).json, { code: 422, message });
      t.match((await apply(name, { note }, metadata)).json, { code: 422, message });
    }
    t.equal((await merge(pathOf(name), { spec: { size: 1 } })).status, 200);
    t.equal((await apply(name, { note }, { labels: { a: 'b' } })).status, 200);
    t.equal((await apply(name, { note })).status, 200, 'an apply that drops all of its metadata keeps the version');
  }
  const builtIn = {
    '/apis/coordination.k8s.io/v1/namespaces/default/leases': 422,
    '/api/v1/namespaces/default/configmaps': 200,
  };
  for (const [path, status] of Object.entries(builtIn)) {
    await admin.request('POST', path, { body: { metadata: { name: 'a' } } });
    t.equal((await merge(`${path}/a`, { metadata: { resourceVersion: null } })).status, status, path);
  }
});

void t.test('an apply with a bad timestamp in an embedded resource is invalid', async (t) => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { creationTimestamp: 'soon' } };
  t.hasStrict((await apply('bad-time', { template: pod })).json, {
    code: 422,
    details: { causes: [{ field: 'spec.template.metadata' }] },
  });
});

void t.test('clients read the metadata of embedded resources in its normal form', async (t) => {
  const podWith = (metadata: object): object => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', ...metadata },
  });
  for (const [size, note] of Object.entries(notes)) {
    const name = `embeds-${size}`;
    const { json } = await apply(name, { note, template: podWith({ creationTimestamp: null, labels: {} }) });
    t.strictSame((json['spec'] as { template: unknown }).template, podWith({}));
    const labelled = await merge(pathOf(name), { metadata: { labels: { a: 'b' } } });
    t.equal(labelled.json.metadata?.generation, 1, 'a new label does not change the spec');
  }
  await apply('converted', { extra: podWith({ creationTimestamp: null, other: 1 }) });
  t.strictSame((await admin.request('GET', pathOf('converted', 'v2'))).json['spec'], { extra: podWith({}) });
});

void t.test('an object stays updatable if a new schema makes its embedded metadata malformed', async (t) => {
  const name = 'jobs.example.com';
  const path = '/apis/example.com/v1/jobs';
  const names = { plural: 'jobs', kind: 'Job' };
  const spec = { group: 'example.com', scope: 'Cluster', names, versions: [versionWith('v1', { template: open })] };
  await admin.request('POST', definitionsPath, { body: { metadata: { name }, spec } });
  await waitServed(admin, name);
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } };
  const malformed = { template: { ...pod, metadata: { name: 'a', labels: 5 } } };
  const body = { apiVersion: 'example.com/v1', kind: 'Job', metadata: { name: 'a' }, spec: malformed };
  t.equal((await admin.request('POST', path, { body })).status, 201);
  await merge(`${definitionsPath}/${name}`, {
    spec: { versions: [versionWith('v1', { mode: { ...text, default: 'new' } })] },
  });
  await eventually('the new schema is in use', async () =>
    (await admin.request('GET', `${path}/a`)).text.includes('"mode"'),
  );
  const { json } = await merge(`${path}/a/status`, { status: { size: 1 } });
  t.strictSame(json['spec'], { template: pod, mode: 'new' });
});

void t.test('an unchanged apply and a scale do not add the defaults of another version', async (t) => {
  for (const [size, note] of Object.entries(notes)) {
    const name = `defaults-${size}`;
    const spec = { note, size: 1 };
    await apply(name, spec);
    const again = (await apply(name, spec, {}, 'v2')).json;
    t.equal(again.metadata?.generation, 1);
    await merge(pathOf(`${name}/scale`, 'v2'), { spec: { replicas: 2 } });
    t.notMatch((await admin.request('GET', pathOf(name))).text, /"mode"/);
    t.hasStrict((await apply(name, { note: 'changed' }, {}, 'v2')).json, { spec: { mode: 'fast' } });
  }
});

void t.test('an empty list of managedFields keeps the managers of a custom object', async (t) => {
  const { json } = await apply('managed', { size: 1 });
  const body = { ...json, metadata: { ...json.metadata, managedFields: [] } };
  t.strictSame((await admin.request('PUT', pathOf('managed'), { body })).json, json);
  t.strictSame((await merge(pathOf('managed'), { metadata: { managedFields: [] } })).json, json);
  const reset = await merge(pathOf('managed'), { metadata: { managedFields: [{}] } });
  t.hasStrict(reset.json, { metadata: { name: 'managed', managedFields: undefined } });
});

void t.test('a deletion that adds or removes no finalizer keeps their order', async (t) => {
  const finalizers = ['orphan', 'example.com/cleanup'];
  await apply('held', {}, { finalizers });
  t.strictSame((await admin.request('DELETE', pathOf('held'))).json.metadata?.finalizers, finalizers);
});

void t.test('the error for a negative scale names the field of the custom object', async (t) => {
  await apply('scaled', { size: 1 });
  t.hasStrict((await merge(pathOf('scaled/scale'), { spec: { replicas: -1 } })).json, {
    code: 422,
    details: { kind: 'App', causes: [{ field: '.spec.size' }] },
  });
});

void t.test('a table shows a null in a string column as <no value>, and a missing field as nothing', async (t) => {
  const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
  const rowsWith = async (extra: object): Promise<unknown> => {
    await apply('shown', { extra });
    return (await admin.request('GET', pathOf('shown'), { headers })).json['rows'];
  };
  t.hasStrict(await rowsWith({ owner: null }), [{ cells: ['shown', '<no value>'] }]);
  t.hasStrict(await rowsWith({ other: 1 }), [{ cells: ['shown', null] }]);
});
