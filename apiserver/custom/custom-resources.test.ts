import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { EtcdClient } from '../storage/etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { encodeForStore } from '../storage/stored-json.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { cronTabs, definitionsPath, waitServed } from '../testing/custom-definitions.ts';
import type { RestAnswer } from '../../client/rest-client.ts';

const path = '/apis/stable.example.com/v1/namespaces/default/crontabs';
const cronTab = (name: string, spec: object, more: object = {}): object => ({
  apiVersion: 'stable.example.com/v1',
  kind: 'CronTab',
  metadata: { name },
  spec,
  ...more,
});
const merge = { contentType: 'application/merge-patch+json' };

void t.test('custom resources', async (t) => {
  const etcd = new MemoryEtcd();
  const server = await startTestServer({ etcdClient: etcd.client() });
  const other = await startTestServer({ etcdClient: etcd.client(), ca: server.ca });
  t.teardown(() => Promise.all([server.stop(), other.stop()]));
  const { admin } = server;
  const post = (body: object, query = ''): Promise<RestAnswer> => admin.request('POST', path + query, { body });

  await t.test('a definition is established, and every server serves it at once', async (t) => {
    const { status, json } = await admin.request('POST', definitionsPath, { body: cronTabs() });
    t.equal(status, 201);
    t.hasStrict(json, {
      spec: { names: { singular: 'crontab', listKind: 'CronTabList' }, conversion: { strategy: 'None' } },
      status: { storedVersions: ['v1'] },
    });
    const established = await waitServed(admin, 'crontabs.stable.example.com');
    t.hasStrict(established['status'], {
      acceptedNames: { plural: 'crontabs', kind: 'CronTab' },
      conditions: [
        { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts' },
        { type: 'Established', status: 'True', reason: 'InitialNamesAccepted' },
      ],
    });
    for (const client of [admin, other.admin]) {
      t.equal((await client.request('GET', path)).status, 200);
      t.match((await client.request('GET', '/apis/stable.example.com/v1')).json, {
        resources: [
          { name: /^crontabs$/, singularName: 'crontab', shortNames: ['ct'], kind: /^CronTab$/ },
          Object,
          Object,
        ],
      });
    }
  });

  await t.test('objects are pruned and get defaults, and unknown fields cause warnings', async (t) => {
    const body = cronTab('pruned', { image: 'x', foo: 1 }, { status: { replicas: 9 } });
    const { status, json, headers } = await post(body);
    t.equal(status, 201);
    t.strictSame(json['spec'], { image: 'x', cronSpec: '5 0 * * *' });
    t.notOk(json['status'], 'only /status sets the status');
    t.equal(json.metadata?.generation, 1);
    t.equal(headers.get('warning'), '299 - "unknown field \\"spec.foo\\""');
    const strict = await post(body, '?fieldValidation=Strict');
    t.equal(strict.status, 400);
    t.match(strict.json, {
      message:
        'CronTab in version "v1" cannot be handled as a CronTab: strict decoding error: unknown field "spec.foo"',
    });
  });

  await t.test('a finalizer without a slash causes a warning when it is added', async (t) => {
    const metadata = { name: 'held', finalizers: ['finalizers.fluxcd.io'] };
    const created = await post(cronTab('held', { image: 'x' }, { metadata }));
    const patch = (finalizers: string[]) =>
      admin.request('PATCH', `${path}/held`, { ...merge, body: { metadata: { finalizers } } });
    const changed = await patch(['finalizers.fluxcd.io', 'mine', 'example.com/a']);
    const why = 'to avoid accidental conflicts with other finalizer writers"';
    t.strictSame(
      [created, changed].map(({ status, headers }) => [status, headers.get('warning')]),
      [
        [
          201,
          `299 - "metadata.finalizers: \\"finalizers.fluxcd.io\\": prefer a domain-qualified finalizer name including a path (/) ${why}`,
        ],
        [200, `299 - "metadata.finalizers: \\"mine\\": prefer a domain-qualified finalizer name ${why}`],
      ],
    );
    t.equal((await patch(['not a name'])).status, 422);
    await admin.request('DELETE', `${path}/held`);
    await patch([]);
    t.equal((await admin.request('GET', `${path}/held`)).status, 404);
  });

  await t.test('validation errors have the same messages as in Kubernetes', async (t) => {
    const { status, json } = await post(cronTab('bad', { replicas: 'x', cronSpec: 'bad!' }));
    t.equal(status, 422);
    t.strictSame((json['details'] as { causes: object[] }).causes.slice(0, 3), [
      {
        reason: 'FieldValueInvalid',
        message: `Invalid value: "bad!": spec.cronSpec in body should match '^[0-9* ]+$'`,
        field: 'spec.cronSpec',
      },
      {
        reason: 'FieldValueTypeInvalid',
        message: 'Invalid value: "string": spec.replicas in body must be of type integer: "string"',
        field: 'spec.replicas',
      },
      { reason: 'FieldValueRequired', message: 'Required value', field: 'spec.image' },
    ]);
    const wrongKind = await admin.request('POST', path, { body: { ...cronTab('x', { image: 'x' }), kind: 'Tab' } });
    t.match(wrongKind.json, { message: /kind: Invalid value: "Tab": must be CronTab/ });
    const wrongVersion = { ...cronTab('x', { image: 'x' }), apiVersion: 'stable.example.com/v2' };
    t.match((await post(wrongVersion)).json, {
      code: 400,
      message:
        'the API version in the data (stable.example.com/v2) does not match the expected API version (stable.example.com/v1)',
    });
  });

  await t.test('protobuf and strategic merge patches are refused', async (t) => {
    const protobuf = await admin.request('POST', path, {
      body: new Uint8Array([1]),
      contentType: 'application/vnd.kubernetes.protobuf',
    });
    t.equal(protobuf.status, 415);
    const accept = { headers: { accept: 'application/vnd.kubernetes.protobuf' } };
    t.equal((await admin.request('GET', path, accept)).status, 406);
    const strategic = await admin.request('PATCH', `${path}/pruned`, {
      body: {},
      contentType: 'application/strategic-merge-patch+json',
    });
    t.equal(strategic.status, 415);
  });

  await t.test('the generation increases with every change outside metadata and status', async (t) => {
    await post(cronTab('counted', { image: 'x' }));
    const patch = async (body: object, subresource = ''): Promise<unknown> =>
      (await admin.request('PATCH', `${path}/counted${subresource}`, { body, ...merge })).json.metadata?.generation;
    t.equal(await patch({ metadata: { labels: { a: 'b' } } }), 1);
    t.equal(await patch({ spec: { replicas: 3 } }), 2);
    t.equal(await patch({ status: { replicas: 2 } }, '/status'), 2);
    t.equal(await patch({ status: { replicas: 5 } }), 2);
    t.equal(await patch({ spec: { selector: {} } }), 3, 'adding an empty object counts as a change');
    const { json } = await admin.request('GET', `${path}/counted`);
    t.strictSame(json['status'], { replicas: 2 });
    const stale = await admin.request('PUT', `${path}/counted`, { body: cronTab('counted', { image: 'y' }) });
    t.match(stale.json, { code: 422, message: /metadata.resourceVersion: Invalid value: .*must be specified/ });
  });

  await t.test('/scale reads and writes the fields that the definition names', async (t) => {
    const status = { status: { replicas: 2, labelSelector: 'a=b' } };
    await admin.request('PATCH', `${path}/counted/status`, { body: status, ...merge });
    t.hasStrict((await admin.request('GET', `${path}/counted/scale`)).json, {
      kind: 'Scale',
      spec: { replicas: 3 },
      status: { replicas: 2, selector: 'a=b' },
    });
    const scaled = await admin.request('PATCH', `${path}/counted/scale`, { body: { spec: { replicas: 6 } }, ...merge });
    t.match(scaled.json, { spec: { replicas: 6 } });
    const bad = await admin.request('PATCH', `${path}/counted/scale`, { body: { spec: { replicas: 60 } }, ...merge });
    t.match(bad.json, { code: 422, message: /spec.replicas in body should be less than or equal to 10/ });
    const contentType = 'application/strategic-merge-patch+json';
    const strategic = await admin.request('PATCH', `${path}/counted/scale`, {
      body: { spec: { replicas: 2 } },
      contentType,
    });
    t.equal(strategic.status, 415, 'custom resources take no strategic merge patch');
  });

  await t.test('/scale does not take a missing replica count for 0', async (t) => {
    await post(cronTab('uncounted', { image: 'i' }));
    const scale = `${path}/uncounted/scale`;
    const patch = async (body: object) => (await admin.request('PATCH', scale, { body, ...merge })).json;
    const field = 'the spec replicas field ".spec.replicas"';
    t.equal((await admin.request('GET', scale)).status, 200);
    t.hasStrict(await patch({ metadata: { labels: { a: 'b' } } }), { code: 400, message: `${field} cannot be empty` });
    t.match(
      await patch({ spec: { replicas: 0 } }),
      { code: 422, message: /greater than or equal to 1/ },
      'an explicit 0 reaches the schema',
    );
    t.hasStrict(await patch({ spec: { replicas: 2 } }), { spec: { replicas: 2 } });
    await admin.request('DELETE', `${path}/uncounted`);
  });

  await t.test('field selectors accept only selectable fields', async (t) => {
    await post(cronTab('selected', { image: 'chosen' }));
    const found = await admin.request('GET', `${path}?fieldSelector=spec.image%3Dchosen`);
    t.hasStrict(found.json['items'], [{ metadata: { name: 'selected' } }]);
    const unknown = await admin.request('GET', `${path}?fieldSelector=spec.cronSpec%3Dx`);
    t.match(unknown.json, { code: 400, message: 'field label not supported: spec.cronSpec' });
  });

  await t.test('tables show the columns of the definition', async (t) => {
    const accept = { headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } };
    const { json } = await admin.request('GET', `${path}/counted`, accept);
    t.hasStrict(json['columnDefinitions'], [{ name: 'Name' }, { name: 'Spec' }, { name: 'Replicas' }, { name: 'Age' }]);
    t.match(json['rows'], [{ cells: ['counted', '5 0 * * *', 6, /^\d+s$/] }]);
  });

  await t.test('server-side apply merges by the schema and reports conflicts', async (t) => {
    const apply = (manager: string, spec: object, query = ''): Promise<RestAnswer> =>
      admin.request('PATCH', `${path}/applied?fieldManager=${manager}${query}`, {
        body: cronTab('applied', spec),
        contentType: 'application/apply-patch+yaml',
      });
    t.equal((await apply('one', { image: 'x', replicas: 2 })).status, 201);
    t.equal((await apply('two', { replicas: 3 })).status, 409);
    t.hasStrict((await apply('two', { replicas: 3 }, '&force=true')).json['spec'], { image: 'x', replicas: 3 });
    t.match((await apply('one', { image: 'x', foo: 1 })).json, {
      message: /\.spec\.foo: field not declared in schema/,
    });
  });

  await t.test('an apply to /status changes only the status and managedFields', async (t) => {
    await post(cronTab('managed', { image: 'x' }));
    const apply = (manager: string, replicas: number): Promise<RestAnswer> =>
      admin.request('PATCH', `${path}/managed/status?fieldManager=${manager}`, {
        body: cronTab('managed', {}, { metadata: { name: 'managed', labels: { a: 'b' } }, status: { replicas } }),
        contentType: 'application/apply-patch+yaml',
      });
    const { json } = await apply('one', 2);
    t.notOk(json.metadata?.labels);
    t.match(
      json.metadata?.managedFields?.find(({ manager }) => manager === 'one'),
      { operation: 'Apply', subresource: 'status', fieldsV1: { 'f:status': { 'f:replicas': Object } } },
    );
    t.equal((await apply('two', 3)).status, 409);
  });

  await t.test('a watch sees changes made through another server', async (t) => {
    const { json } = await other.admin.request('GET', path);
    const abort = new AbortController();
    const version = json.metadata?.resourceVersion;
    const watch = other.admin.watch(`${path}?watch=true&resourceVersion=${version}`, abort.signal);
    const next = watch.next();
    await post(cronTab('watched', { image: 'x' }));
    t.hasStrict((await next).value, { type: 'ADDED', object: { kind: 'CronTab', metadata: { name: 'watched' } } });
    abort.abort();
  });

  await t.test('a server responds 503, not 404, until it has loaded the definitions', async (t) => {
    const client = etcd.client();
    const { promise: opened, resolve: open } = Promise.withResolvers<void>();
    const etcdClient: EtcdClient = {
      ...client,
      range: async (request) => {
        if (request.key.includes('/customresourcedefinitions/')) await opened;
        return client.range(request);
      },
    };
    const starting = await startTestServer({ etcdClient, ca: server.ca, waitReady: false });
    t.teardown(() => starting.stop());
    const get = (): Promise<RestAnswer> => starting.admin.request('GET', `${path}/counted`);
    const early = await get();
    t.match(early.json, {
      code: 503,
      reason: /^ServiceUnavailable$/,
      message: 'the request has been made before all known HTTP paths have been installed, please try again',
    });
    t.equal(early.headers.get('retry-after'), '1');
    open();
    await eventually('it is served', async () => {
      const { status } = await get();
      t.not(status, 404);
      return status === 200;
    });
  });

  await t.test('deleting a definition deletes its objects, and waits for their finalizers', async (t) => {
    const held = { metadata: { name: 'held', finalizers: ['example.com/hold'] } };
    await post(cronTab('held', { image: 'x' }, held));
    const name = `${definitionsPath}/crontabs.stable.example.com`;
    const { json: deleted } = await admin.request('DELETE', `${name}?propagationPolicy=Foreground`);
    t.strictSame(deleted.metadata?.finalizers, ['customresourcecleanup.apiextensions.k8s.io'], 'no foregroundDeletion');
    t.match(deleted, {
      status: {
        conditions: [Object, Object, { type: /^Terminating$/, status: /^True$/, reason: /^InstanceDeletionPending$/ }],
      },
    });
    const refused = await post(cronTab('late', { image: 'x' }));
    t.match(refused.json, {
      code: 403,
      message:
        'crontabs.stable.example.com "late" is forbidden: create not allowed while custom resource definition is terminating',
    });
    const left = async (): Promise<KubeObject[]> => (await admin.request('GET', path)).json['items'] as KubeObject[];
    await eventually('one object is left', async () => (await left()).length === 1);
    t.hasStrict(await left(), [{ metadata: { name: 'held' } }]);
    await admin.request('PATCH', `${path}/held`, { body: { metadata: { finalizers: null } }, ...merge });
    await eventually('the definition is deleted', async () => (await admin.request('GET', name)).status === 404);
    for (const client of [admin, other.admin]) {
      t.equal((await client.request('GET', path)).status, 404);
      t.equal((await client.request('GET', '/apis/stable.example.com')).status, 404);
    }
  });
});

void t.test('a definition without served versions can be deleted with its objects', async (t) => {
  const etcd = new MemoryEtcd();
  const server = await startTestServer({ etcdClient: etcd.client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  const definition = cronTabs();
  const name = definition.metadata?.name ?? '';
  await admin.request('POST', definitionsPath, { body: definition });
  await waitServed(admin, name);
  t.equal((await admin.request('POST', path, { body: cronTab('a', { image: 'i' }) })).status, 201);
  const change = [{ op: 'replace', path: '/spec/versions/0/served', value: false }];
  const patched = await admin.request('PATCH', `${definitionsPath}/${name}`, {
    body: change,
    contentType: 'application/json-patch+json',
  });
  t.equal(patched.status, 200, patched.text);
  await eventually('it is not served', async () => (await admin.request('GET', path)).status === 404);
  await admin.request('DELETE', `${definitionsPath}/${name}`);
  await eventually('it is gone', async () => (await admin.request('GET', `${definitionsPath}/${name}`)).status === 404);
  const left = await etcd
    .client()
    .range({ key: '/registry/stable.example.com/', rangeEnd: '/registry/stable.example.com0' });
  t.strictSame(left.kvs, [], 'its objects are deleted too');
});

void t.test('responses for custom resources', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const schema = {
    type: 'object',
    properties: {
      spec: {
        type: 'object',
        'x-kubernetes-preserve-unknown-fields': true,
        properties: {
          id: { type: 'integer', format: 'int64', 'x-kubernetes-validations': [{ rule: 'self % 2 == 1' }] },
          text: { type: 'string' },
        },
      },
      status: { type: 'object', default: { seen: -1 }, properties: { seen: { type: 'integer' } } },
    },
  };
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    subresources: { status: {} },
    schema: { openAPIV3Schema: schema },
    additionalPrinterColumns: [{ name: 'Id', type: 'integer', jsonPath: '.spec.id' }],
  };
  const definition = cronTabs();
  await admin.request('POST', definitionsPath, {
    body: { ...definition, spec: { ...(definition['spec'] as object), versions: [version] } },
  });
  await waitServed(admin, 'crontabs.stable.example.com');
  const apply = (name: string, spec: string): Promise<RestAnswer> =>
    admin.request('PATCH', `${path}/${name}?fieldManager=m`, {
      contentType: 'application/apply-patch+yaml',
      body: `apiVersion: stable.example.com/v1\nkind: CronTab\nmetadata: {name: ${name}}\nspec:\n${spec}`,
    });
  const numbers = ({ text }: RestAnswer): string[] =>
    text.match(/[: ,[]-?\d{16,}/g)?.map((found) => found.slice(1)) ?? [];

  await t.test('a new object gets the default status of its schema, as Flux’s CRDs expect', async (t) => {
    t.strictSame((await apply('new', '  text: a')).json['status'], { seen: -1 });
  });

  await t.test('a PUT of a missing object gets 404, even without a resourceVersion', async (t) => {
    t.equal((await admin.request('PUT', `${path}/absent`, { body: cronTab('absent', {}) })).status, 404);
  });

  await t.test('a namespace in the body of a cluster-scoped object is dropped', async (t) => {
    const roles = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
    const body = {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: 'r', namespace: 'n' },
    };
    const answers = [
      await admin.request('POST', roles, { body }),
      await admin.request('PUT', `${roles}/r`, { body }),
      await admin.request('PATCH', `${roles}/r`, { ...merge, body }),
      await admin.request('PATCH', `${roles}/r?fieldManager=m`, { contentType: 'application/apply-patch+yaml', body }),
    ];
    t.strictSame(
      answers.map(({ status, json }) => json.metadata?.namespace ?? status),
      [201, 200, 200, 200],
    );
  });

  await t.test('integers above 2^53 keep their digits', async (t) => {
    const id = '9007199254740993';
    const least = '-9223372036854775807';
    t.strictSame(numbers(await apply('large', `  id: ${id}\n  any: [${least}]`)), [id, least]);
    const patch = (body: string) => admin.request('PATCH', `${path}/large`, { ...merge, body });
    t.strictSame(numbers(await patch('{"spec":{"text":"a"}}')), [id, least]);
    const get = (accept: string) => admin.request('GET', path, { headers: { accept } });
    t.strictSame(numbers(await get('application/json')), [id, least]);
    t.strictSame(numbers(await get('application/yaml')), [id, least]);
    t.strictSame(numbers(await get('application/json;as=Table;v=v1;g=meta.k8s.io')), [id]);
    t.match((await patch('{"spec":{"id":9007199254740994}}')).text, /Invalid value: 9007199254740994: failed rule/);
    t.match((await patch(`{"spec":{"text":${id}}}`)).text, /must be of type string/);
    t.equal((await patch(`{"metadata":{"labels":{"a":${id}}}}`)).status, 422);
  });

  await t.test('YAML may be longer than 512 KiB', async (t) => {
    const { json } = await apply('long', `  id: 9007199254740993\n  text: ${'x'.repeat(600_000)}`);
    t.equal((json['spec'] as { text: string }).text.length, 600_000);
    t.strictSame(numbers(await admin.request('GET', `${path}/long`)), ['9007199254740993']);
  });

  await t.test('lists refuse resource versions that are not numbers or are in the future', async (t) => {
    const queries = ['abc', '999999&limit=5', '18446744073709551615&resourceVersionMatch=Exact'];
    const answers = await Promise.all(queries.map((query) => admin.request('GET', `${path}?resourceVersion=${query}`)));
    t.strictSame(
      answers.map(({ status, json }) => [status, String(json['message']).split(': ', 2).join(': ')]),
      [
        [400, 'invalid resource version: resourceVersion'],
        [504, 'Timeout: Too large resource version'],
        [504, 'Timeout: Too large resource version'],
      ],
    );
  });
});

const definitionOf = (group: string, plural: string, kind: string): KubeObject => ({
  metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
  spec: {
    group,
    scope: 'Cluster',
    names: { plural, kind },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
});

void t.test('deleting a definition with the name of a built-in resource keeps the built-in objects', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const classes = '/apis/node.k8s.io/v1/runtimeclasses';
  const name = 'runtimeclasses.node.k8s.io';
  t.equal((await admin.request('POST', classes, { body: { metadata: { name: 'a' }, handler: 'runc' } })).status, 201);
  await admin.request('POST', definitionsPath, { body: definitionOf('node.k8s.io', 'runtimeclasses', 'RuntimeClass') });
  await waitServed(admin, name);
  await admin.request('DELETE', `${definitionsPath}/${name}`);
  await eventually('it is gone', async () => (await admin.request('GET', `${definitionsPath}/${name}`)).status === 404);
  t.equal((await admin.request('GET', `${classes}/a`)).status, 200);
});

void t.test('if two definitions with the same kind arrive together, only one is accepted', async (t) => {
  const etcd = new MemoryEtcd();
  const server = await startTestServer({ etcdClient: etcd.client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  const operations = [];
  for (const plural of ['as', 'bs']) {
    const body = definitionOf('example.com', plural, 'Same');
    const { json } = await admin.request('POST', `${definitionsPath}?dryRun=All`, { body });
    const key = `/registry/apiextensions.k8s.io/customresourcedefinitions/${plural}.example.com`;
    operations.push({ put: { key, value: encodeForStore(json) } });
  }
  await etcd.client().write({ guards: [], operations });
  await waitServed(admin, 'as.example.com');
  t.match((await admin.request('GET', `${definitionsPath}/bs.example.com`)).text, /KindConflict/);
});
