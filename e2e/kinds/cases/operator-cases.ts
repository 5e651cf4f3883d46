import { ResourceCases, type KindCase, type KindGroup } from '../kind-case.ts';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const name = 'apps.operator.example.com';
const path = '/apis/operator.example.com/v1/namespaces/{ns}/apps';
const apps = new ResourceCases(path);
const text = { type: 'string' };
const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

const spec = {
  type: 'object',
  properties: {
    interval: { type: 'string', default: '1m', pattern: '^([0-9]+(\\.[0-9]+)?(ms|s|m|h))+$' },
    values: { 'x-kubernetes-preserve-unknown-fields': true },
    bundle: { type: 'string', format: 'byte' },
    size: { anyOf: [{ type: 'integer' }, text], 'x-kubernetes-int-or-string': true, pattern: '^[0-9]+(Mi)?$' },
    labels: { type: 'object', additionalProperties: text },
    template: { ...open, 'x-kubernetes-embedded-resource': true },
    selector: { type: 'object', 'x-kubernetes-map-type': 'atomic', properties: { app: text } },
  },
};
const conditions = {
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['type'],
  items: {
    type: 'object',
    required: ['type'],
    properties: { type: text, at: { type: 'string', format: 'date-time' } },
  },
};
const status = { type: 'object', default: { seen: -1 }, properties: { seen: { type: 'integer' }, conditions } };
const version = (name: string, properties: object): object => ({
  name,
  served: true,
  storage: name === 'v1',
  subresources: { status: {} },
  schema: { openAPIV3Schema: { type: 'object', properties } },
});
const type = { apiVersion: 'operator.example.com/v1', kind: 'App' };

const apply = (title: string, to: string, manager: string, fields: object, query = ''): KindCase => ({
  title,
  method: 'PATCH',
  path: `${path}/${to}?fieldManager=${manager}${query}`,
  contentType: 'application/apply-patch+yaml',
  body: { ...type, metadata: { name: to.split('/')[0], creationTimestamp: null }, ...fields },
});
const jsonPatch = (title: string, to: string, ...body: object[]): KindCase => ({
  title,
  method: 'PATCH',
  path: `${path}/${to}?fieldManager=patcher`,
  contentType: 'application/json-patch+json',
  body,
});
const post = (title: string, fields: object): KindCase =>
  apps.create(title, { ...type, ...fields }, '?fieldManager=poster');
const metadataOnly = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1';

/** The requests that operators such as Flux, Argo CD and Crossplane send to manage their custom resources. */
export const operatorGroup: KindGroup = {
  name: 'operators',
  managedFields: true,
  waitsForDefinitions: true,
  cases: [
    {
      title: 'a definition with a finalizer and an empty status',
      method: 'POST',
      path: `${definitions}?fieldManager=installer`,
      body: {
        metadata: { name, finalizers: ['example.com'], creationTimestamp: null },
        spec: {
          group: 'operator.example.com',
          scope: 'Namespaced',
          names: { plural: 'apps', kind: 'App' },
          versions: [version('v1', { spec, status }), version('v1beta1', { spec: open, status })],
        },
        status: { acceptedNames: { kind: '', plural: '' }, conditions: [], storedVersions: [] },
      },
    },
    apply('apply with nulls and empty objects, as Go clients send them', 'a', 'flux', {
      spec: { values: { a: null, b: [null], c: {} }, labels: {} },
      status: {},
    }),
    apply('apply it again', 'a', 'flux', { spec: { values: { a: null, b: [null], c: {} }, labels: {} }, status: {} }),
    apply('dry run of a change', 'a', 'flux', { spec: { values: { d: 1.5 }, size: '5Mi' } }, '&dryRun=All&force=true'),
    apply('dry run of a new object', 'b', 'flux', { spec: { size: 5 } }, '&dryRun=All'),
    apply('apply an unknown field', 'a', 'flux', { spec: { other: 1 } }),
    apply('apply a null', 'd', 'flux', { spec: { size: 1, labels: null } }),
    apply('apply another object', 'c', 'flux', { spec: { size: 1 } }),
    apply('apply a condition', 'a/status', 'one', { status: { conditions: [{ type: 'Ready' }] } }),
    apply('apply another condition', 'a/status', 'two', { status: { conditions: [{ type: 'Synced' }] } }),
    apply('apply an atomic map', 'a', 'one', { spec: { selector: { app: 'a' } } }),
    apply('conflict in an atomic map', 'a', 'two', { spec: { selector: { app: 'b' } } }),
    apply('apply a finalizer', 'a', 'argo', {
      metadata: { name: 'a', finalizers: ['resources-finalizer.argocd.argoproj.io'] },
    }),
    jsonPatch('add a finalizer', 'a', { op: 'add', path: '/metadata/finalizers/-', value: 'finalizers.fluxcd.io' }),
    jsonPatch('a JSON patch whose test fails', 'a', { op: 'test', path: '/metadata/finalizers/0', value: 'x' }),
    jsonPatch('remove a missing field', 'a', { op: 'remove', path: '/spec/bundle' }),
    jsonPatch('reset managedFields', 'c', { op: 'replace', path: '/metadata/managedFields', value: [{}] }),
    apps.patch('remove the status', 'c', { status: null }, 'status'),
    apps.patch('change labels through the status', 'c', { metadata: { labels: { a: 'b' } } }, 'status'),
    post('an empty bundle', { spec: { bundle: '' } }),
    post('no spec', { spec: null, status: null }),
    post('a template', {
      spec: { template: { apiVersion: 'v1', kind: 'Pod', metadata: { creationTimestamp: null, finalizers: ['a.b'] } } },
    }),
    {
      title: 'another version',
      method: 'POST',
      path: `${path.replace('/v1/', '/v1beta1/')}?fieldManager=poster`,
      body: { apiVersion: 'operator.example.com/v1beta1', kind: 'App', metadata: { name: 'old' }, spec: { gone: 1 } },
    },
    apps.get('only the metadata', 'c', metadataOnly),
    apps.delete('delete with finalizers', 'a', { propagationPolicy: 'Foreground' }),
    apps.patch('add a finalizer during the deletion', 'a', { metadata: { finalizers: ['late.example.com'] } }),
    apps.patch('a status update during the deletion', 'a', { status: { seen: 2 } }, 'status'),
    apps.patch('remove the finalizers', 'a', { metadata: { finalizers: null } }),
    apps.get('the object is gone without its finalizers', 'a'),
    { title: 'delete all', method: 'DELETE', path: `${path}?fieldSelector=metadata.name%3Dc` },
    {
      title: 'a finalizer without a slash on a built-in kind',
      method: 'POST',
      path: '/api/v1/namespaces/{ns}/configmaps',
      body: { metadata: { name: 'a', finalizers: ['finalizers.fluxcd.io'] } },
    },
  ],
};
