import t from 'tap';
import { parse } from 'yaml';
import { decodeObject } from '../../api/codec/protobuf.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { cronTabs, definitionsPath, waitServed } from '../testing/custom-definitions.ts';
import { mostCalled } from '../testing/most-called.ts';
import { startTestServer } from '../../testing/api-server.ts';
import type { RestAnswer, RestClient } from '../../client/rest-client.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const jobs = '/apis/batch/v1/namespaces/default/jobs';

const pod = { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'a', image: 'a' }] } };
const deployment = (change: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'a' } }, template: pod, ...change },
});
const badDefinition = (): KubeObject => {
  const definition = cronTabs();
  (definition['spec'] as { versions: { schema: unknown }[] }).versions[0]!.schema = {
    openAPIV3Schema: { type: 'object', properties: { a: { type: 'list' }, b: { type: 'string', format: 'x' } } },
  };
  return definition;
};

type Row = readonly [title: string, method: string, path: string, body: unknown, contentType?: string];

const merge = 'application/merge-patch+json';
const apply = 'application/apply-patch+yaml';
const rows: readonly Row[] = [
  ['create', 'POST', deployments, deployment()],
  ['an unknown field gets a warning', 'POST', deployments, deployment({ replicaz: 1 })],
  ['an unknown field is refused', 'POST', `${deployments}?fieldValidation=Strict`, deployment({ replicaz: 1 })],
  ['a wrong type', 'POST', deployments, deployment({ replicas: 'many' })],
  ['an invalid object', 'POST', deployments, deployment({ replicas: -1 })],
  ['invalid JSON', 'POST', deployments, '{"kind": nothing, "metadata": {"name": "a"}}'],
  ['another namespace', 'POST', configMaps, { metadata: { name: 'a', namespace: 'other' } }],
  ['a CRD', 'POST', definitionsPath, cronTabs()],
  ['an invalid CRD', 'POST', definitionsPath, badDefinition()],
  ['a job takes the labels of its template', 'POST', jobs, { metadata: { name: 'a' }, spec: { template: pod } }],
  ['replace', 'PUT', `${configMaps}/known`, { metadata: { name: 'known' }, data: { b: '2' } }],
  ['PUT with another name', 'PUT', `${configMaps}/known`, { metadata: { name: 'other' } }],
  ['PUT with a stale version', 'PUT', `${configMaps}/known`, { metadata: { name: 'known', resourceVersion: '1' } }],
  ['patch', 'PATCH', `${configMaps}/known`, { data: { a: null, b: '2' } }, merge],
  ['patch the name', 'PATCH', `${configMaps}/known`, { metadata: { name: 'other' } }, merge],
  ['patch a missing object', 'PATCH', `${configMaps}/unknown`, { data: {} }, merge],
  ['an unknown patch type', 'PATCH', `${configMaps}/unknown`, {}, 'application/patch'],
  ['apply', 'PATCH', `${configMaps}/known?fieldManager=me`, configMap('known', { b: '2' }), apply],
  ['apply with a conflict', 'PATCH', `${configMaps}/known?fieldManager=me`, configMap('known', { a: '2' }), apply],
  ['apply a new object', 'PATCH', `${configMaps}/new?fieldManager=me`, configMap('new', { a: '2' }), apply],
];

const tabs = '/apis/stable.example.com/v1/namespaces/default/crontabs';
const tab = (spec: object, more: object = {}): object => ({
  apiVersion: 'stable.example.com/v1',
  kind: 'CronTab',
  metadata: { name: 'known' },
  spec,
  ...more,
});
const customRows: readonly Row[] = [
  ['create', 'POST', `${tabs}?fieldManager=new`, { ...tab({ image: 'a' }), metadata: { name: 'new' } }],
  ['an unknown field', 'POST', tabs, tab({ image: 'a', imago: 1 })],
  ['a field that is missing', 'POST', tabs, tab({ replicas: 11 })],
  ['a violated CEL rule', 'POST', tabs, tab({ image: 'latest' })],
  ['another kind', 'POST', tabs, tab({ image: 'a' }, { kind: 'Other' })],
  ['replace', 'PUT', `${tabs}/known`, tab({ image: 'b' })],
  ['patch', 'PATCH', `${tabs}/known`, { spec: { image: 'latest' } }, merge],
  [
    'strategic merge patch, which only built-in kinds support',
    'PATCH',
    `${tabs}/known`,
    {},
    'application/strategic-merge-patch+json',
  ],
  ['apply', 'PATCH', `${tabs}/known?fieldManager=me`, tab({ image: 'c' }), apply],
  ['apply with force', 'PATCH', `${tabs}/known?fieldManager=me&force=true`, tab({ image: 'c' }), apply],
];

function configMap(name: string, data: Record<string, string>): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
}

const padding = ' '.repeat(100_000);

/** Returns the response without the values that differ for each write, such as uids and timestamps. */
function answerOf({ status, headers, text }: RestAnswer): object {
  const own = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:]+Z/g;
  return { status, warning: headers.get('warning'), text: text.replaceAll(own, '…') };
}

void t.test('a body gets the same response whether the main or the compute thread handles it', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  await admin.request('POST', configMaps, { body: configMap('known', { a: '1' }) });
  const send = (client: RestClient, [, method, path, body, contentType]: Row, space: string): Promise<RestAnswer> =>
    client.request(method, `${path}${path.includes('?') ? '&' : '?'}dryRun=All`, {
      body: (typeof body === 'string' ? body : JSON.stringify(body)) + space,
      ...(contentType !== undefined && { contentType }),
    });
  const compare = async (compared: readonly Row[]): Promise<void> => {
    for (const row of compared) {
      const small = answerOf(await send(admin, row, ''));
      t.strictSame(answerOf(await send(admin, row, padding)), small, row[0]);
    }
  };
  await compare(rows);
  const definition = cronTabs();
  const { versions } = definition['spec'] as { versions: { schema: { openAPIV3Schema: object } }[] };
  Object.assign(versions[0]!.schema.openAPIV3Schema, {
    'x-kubernetes-validations': [{ rule: "self.spec.image != 'latest'", message: 'name a version' }],
  });
  await admin.request('POST', definitionsPath, { body: definition });
  await waitServed(admin, 'crontabs.stable.example.com');
  t.equal((await admin.request('POST', tabs, { body: tab({ image: 'a' }) })).status, 201);
  await compare(customRows);
});

void t.test('the compute thread writes large objects as correct protobuf and YAML', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const data = { a: padding, b: 'ä' };
  await server.admin.request('POST', configMaps, { body: configMap('large', data) });
  const read = async (accept: string): Promise<Uint8Array> => {
    const response = await server.admin.fetch('GET', `${configMaps}/large`, { headers: { accept } });
    t.equal(response.headers.get('content-type'), accept);
    return new Uint8Array(await response.arrayBuffer());
  };
  t.match(decodeObject(await read('application/vnd.kubernetes.protobuf')), { metadata: { name: /^large$/ }, data });
  t.match(parse(new TextDecoder().decode(await read('application/yaml'))), { metadata: { name: /^large$/ }, data });
});

const fields = 5000;
/**
 * How many times the main thread may call any one function. A few calls per field are allowed, because a Service's
 * allocators run on that thread and visit each port. Decoding, defaulting and validating would take far more calls.
 */
const callsMax = 10 * fields;
const text = 'x'.repeat(50);
const items = <T>(count: number, item: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => item(i));
const largePod = {
  metadata: { labels: { app: 'a' } },
  spec: {
    restartPolicy: 'Never',
    containers: [{ name: 'a', image: 'a', env: items(fields, (i) => ({ name: `A${i}`, value: text })) }],
  },
};
const largeRequest = Buffer.from(`-----BEGIN CERTIFICATE REQUEST-----\n${'A'.repeat(64)}\n`.repeat(4000)).toString(
  'base64',
);
const largeKinds: readonly (readonly [path: string, object: object, status: number])[] = [
  [configMaps, { data: Object.fromEntries(items(fields, (i) => [`a${i}`, text])) }, 201],
  [jobs, { spec: { suspend: true, template: largePod } }, 201],
  [
    '/api/v1/namespaces/default/services',
    { spec: { ports: items(fields, (i) => ({ name: `a${i}`, port: i + 1 })) } },
    201,
  ],
  [
    '/apis/certificates.k8s.io/v1/certificatesigningrequests',
    { spec: { signerName: 'example.com/a', usages: ['client auth'], request: largeRequest } },
    422,
  ],
];

void t.test('the main thread does not process the fields of a large object', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const accept = 'application/vnd.kubernetes.protobuf';
  for (const [path, object, status] of largeKinds) {
    const watch = await admin.fetch('GET', `${path}?watch=true`, { headers: { accept: `${accept};stream=watch` } });
    const frames = (watch.body as unknown as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
    const body = JSON.stringify({ ...object, metadata: { name: 'large' } });
    const { name, times } = await mostCalled(async () => {
      t.equal((await admin.request('POST', path, { body })).status, status, path);
      if (status !== 201) return;
      await frames.next();
      const labels = { metadata: { labels: { a: 'b' } } };
      const contentType = 'application/merge-patch+json';
      t.equal((await admin.request('PATCH', `${path}/large`, { body: labels, contentType })).status, 200, path);
      await (await admin.fetch('GET', path, { headers: { accept } })).arrayBuffer();
    });
    t.ok(times < callsMax, `${path}: ${name} is called ${times} times`);
    await frames.return?.();
  }
});
