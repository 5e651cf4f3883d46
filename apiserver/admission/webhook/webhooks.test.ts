import { networkInterfaces } from 'node:os';
import t from 'tap';
import { operationsOf, readReview } from './admission-review.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { cronTabs, definitionsPath, waitServed } from '../../testing/custom-definitions.ts';
import { install, patch, configMapCreator, removeAll, setUp, until } from '../testing/webhook-server.ts';
import type { RestAnswer } from '../../../client/rest-client.ts';

void t.test('validating webhooks', async (t) => {
  const setup = await setUp(t);
  const { hooks, server } = setup;
  const post = configMapCreator(setup);
  const refused = (name: string): Promise<RestAnswer> =>
    until(
      () => post(name),
      ({ status }) => status !== 201,
    );

  await t.test('a webhook receives the whole request, and a denial is worded as in Kubernetes', async (t) => {
    hooks.at('/deny', () => ({
      allowed: false,
      status: { message: 'not today', code: 403, reason: 'Forbidden' },
      warnings: ['w'],
    }));
    await install(setup, 'validating', 'deny');
    const answer = await refused('a');
    t.hasStrict(answer.json, {
      kind: 'Status',
      status: 'Failure',
      code: 403,
      reason: 'Forbidden',
      message: 'admission webhook "deny.example.com" denied the request: not today',
    });
    t.equal(answer.headers.get('warning'), '299 - "w"');
    const { path, review } = hooks.seen.at(-1)!;
    t.equal(path, '/deny?timeout=10s');
    t.match(review, {
      apiVersion: 'admission.k8s.io/v1',
      kind: /^AdmissionReview$/,
      request: {
        uid: /^[0-9a-f-]{36}$/,
        kind: { group: '', version: 'v1', kind: /^ConfigMap$/ },
        resource: { group: '', version: 'v1', resource: 'configmaps' },
        requestKind: { group: '', version: 'v1', kind: /^ConfigMap$/ },
        name: /^a$/,
        namespace: 'default',
        operation: 'CREATE',
        userInfo: { username: 'admin', groups: ['system:masters', 'system:authenticated'] },
        object: {
          kind: /^ConfigMap$/,
          apiVersion: 'v1',
          metadata: { name: /^a$/, namespace: 'default' },
          data: { a: 'b' },
        },
        oldObject: null,
        dryRun: true,
        options: { kind: /^CreateOptions$/, apiVersion: 'meta.k8s.io/v1', dryRun: ['All'] },
      },
    });
    hooks.at('/deny', () => ({ allowed: false }));
    const plain = await refused('a');
    t.hasStrict(plain.json, {
      code: 400,
      message: 'admission webhook "deny.example.com" denied the request without explanation',
    });
    const { text } = await server.admin.request('GET', '/metrics');
    t.match(
      text,
      /apiserver_admission_webhook_rejection_count\{name="deny.example.com",type="validating",operation="CREATE",error_type="no_error",rejection_code="403"\} 1/,
    );
    await removeAll(setup);
  });

  await t.test('a write that times out while it waits for a webhook is not stored', async (t) => {
    const path = '/api/v1/namespaces/default/configmaps';
    hooks.at('/late', () => ({ allowed: false }));
    await install(setup, 'validating', 'late', { timeoutSeconds: 1, failurePolicy: 'Ignore' });
    await refused('a');
    hooks.raw('/late', undefined);
    const create = async (name: string, timeout: string): Promise<number> =>
      (await server.admin.request('POST', `${path}?timeout=${timeout}`, { body: { metadata: { name } } })).status;
    t.equal(await create('hasty', '100ms'), 504);
    t.equal(await create('patient', '1m'), 201);
    t.equal((await server.admin.request('GET', `${path}/hasty`)).status, 404);
    await removeAll(setup);
  });

  await t.test('failurePolicy decides the result when a webhook call fails or its response is invalid', async (t) => {
    const failing = async (name: string, change: object, wanted: RegExp): Promise<void> => {
      await install(setup, 'validating', name, change);
      const answer = await refused('a');
      t.equal(answer.status, 500, name);
      t.match(answer.json['message'], wanted, name);
      await removeAll(setup);
    };
    const prefix = 'Internal error occurred: failed calling webhook "NAME.example.com": ';
    const words = (name: string, rest: string): RegExp => new RegExp(`^${prefix.replace('NAME', name)}${rest}$`);
    const call = 'failed to call webhook: Post "https://127.0.0.1:\\d+/[a-z]+\\?timeout=\\d+s": ';
    await failing(
      'lost',
      {},
      words('lost', 'failed to call webhook: the server could not find the requested resource'),
    );
    const nobody = { clientConfig: { url: 'https://127.0.0.1:1/nobody' } };
    await failing('nobody', nobody, words('nobody', `${call}dial tcp 127.0.0.1:1: connect: connection refused`));
    hooks.raw('/slow', undefined);
    await failing('slow', { timeoutSeconds: 1 }, words('slow', `${call}context deadline exceeded`));
    const untrusted = { clientConfig: { url: `https://127.0.0.1:${hooks.port}/untrusted` } };
    const unknownAuthority = 'tls: failed to verify certificate: x509: certificate signed by unknown authority';
    await failing('untrusted', untrusted, words('untrusted', call + unknownAuthority));
    hooks.raw('/garbage', { code: 200, body: '{}' });
    await failing('garbage', {}, words('garbage', 'received invalid webhook response: webhook response was absent'));
    hooks.at('/foreign', () => ({ uid: 'x', allowed: true }));
    const foreign = 'received invalid webhook response: expected response.uid="[0-9a-f-]{36}", got "x"';
    await failing('foreign', {}, words('foreign', foreign));
    hooks.at('/patching', () => patch({ op: 'remove', path: '/data' }));
    const patching = 'received invalid webhook response: validating webhook may not return response.patch';
    await failing('patching', {}, words('patching', patching));
    const service = { clientConfig: { service: { namespace: 'default', name: 'none' } } };
    await failing('service', service, words('service', 'failed to call webhook: services "none" not found'));

    await install(setup, 'validating', 'open', { ...nobody, failurePolicy: 'Ignore' });
    await sleep(50);
    t.equal((await post('a')).status, 201, 'Ignore');
    await removeAll(setup);
  });

  await t.test('a webhook is called only if its selectors and match conditions match', async (t) => {
    hooks.at('/some', () => ({ allowed: false }));
    await install(setup, 'validating', 'some', {
      objectSelector: { matchLabels: { ask: 'yes' } },
      namespaceSelector: {
        matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: ['kube-system'] }],
      },
      matchConditions: [
        { name: 'not-b', expression: "object.metadata.name != 'b'" },
        { name: 'allowed', expression: "authorizer.group('').resource('configmaps').check('create').allowed()" },
      ],
    });
    const labels = { labels: { ask: 'yes' } };
    const asked = await until(
      () => post('a', labels),
      ({ status }) => status === 400,
    );
    t.equal(asked.status, 400);
    t.equal((await post('a')).status, 201, 'objectSelector');
    t.equal((await post('b', labels)).status, 201, 'matchConditions');
    const elsewhere = '/api/v1/namespaces/kube-system/configmaps?dryRun=All';
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', ...labels } };
    t.equal((await server.admin.request('POST', elsewhere, { body })).status, 201, 'namespaceSelector');
    await removeAll(setup);
  });

  await t.test('a webhook with side effects cannot be registered', async (t) => {
    await t.rejects(install(setup, 'validating', 'effects', { sideEffects: 'Some' }), /webhooks\[0\]\.sideEffects/);
  });

  await t.test('a webhook behind an ExternalName Service is called at the external name', async (t) => {
    const body = { metadata: { name: 'hook' }, spec: { type: 'ExternalName', externalName: 'localhost' } };
    const services = '/api/v1/namespaces/default/services';
    await server.admin.request('POST', services, { body });
    hooks.at('/named', () => ({ allowed: false, status: { message: 'reached' } }));
    const service = { namespace: 'default', name: 'hook', path: '/named', port: hooks.port };
    const caBundle = Buffer.from(setup.ca.cert).toString('base64');
    await install(setup, 'validating', 'named', { clientConfig: { service, caBundle } });
    const denied = await until(
      () => post('a'),
      ({ json }) => String(json['message']).includes('named'),
    );
    t.match(denied.json['message'], /denied the request: reached$/);
    await removeAll(setup);
    await server.admin.request('DELETE', `${services}/hook`);
  });

  const address = Object.values(networkInterfaces())
    .flatMap((all) => all ?? [])
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;

  await t.test(
    'a webhook behind a Service is called at one of its endpoints',
    { skip: address === undefined && 'no network' },
    async (t) => {
      const inDefault = (group: string, resource: string): string => `/${group}/namespaces/default/${resource}`;
      for (const name of ['hook', 'other']) {
        const spec = { ports: [{ port: 443, targetPort: hooks.port }] };
        const service = { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec };
        await server.admin.request('POST', inDefault('api/v1', 'services'), { body: service });
        const slice = {
          apiVersion: 'discovery.k8s.io/v1',
          kind: 'EndpointSlice',
          metadata: { name: `${name}-1`, labels: { 'kubernetes.io/service-name': name } },
          addressType: 'IPv4',
          endpoints: [{ addresses: ['192.0.2.1'], conditions: { ready: false } }, { addresses: [address] }],
          ports: [{ name: '', port: hooks.port, protocol: 'TCP' }],
        };
        const path = inDefault('apis/discovery.k8s.io/v1', 'endpointslices');
        const made = await server.admin.request('POST', path, { body: slice });
        t.equal(made.status, 201, made.text);
      }
      hooks.at('/of', () => ({ allowed: false, status: { message: 'reached' } }));
      const caBundle = Buffer.from(setup.ca.cert).toString('base64');
      const clientConfig = { service: { namespace: 'default', name: 'hook', path: '/of' }, caBundle };
      await install(setup, 'validating', 'of', { clientConfig });
      const denied = await until(
        () => post('a'),
        ({ json }) => String(json['message']).endsWith('reached'),
      );
      t.match(denied.json['message'], /denied the request: reached$/);
      await removeAll(setup);
      const other = { ...clientConfig, service: { ...clientConfig.service, name: 'other' } };
      await install(setup, 'validating', 'of', { clientConfig: other });
      const answer = await until(
        () => post('a'),
        ({ json }) => String(json['message']).includes('certificate'),
      );
      t.match(
        answer.json['message'],
        /certificate is valid for .*, not other.default.svc$/,
        'the certificate must match the Service name',
      );
      await removeAll(setup);
    },
  );
});

void t.test('mutating webhooks', async (t) => {
  const setup = await setUp(t);
  const { hooks } = setup;
  const post = configMapCreator(setup);

  await t.test('mutating webhooks run in order, and an IfNeeded webhook runs again after later changes', async (t) => {
    hooks.at('/a-first', ({ request }) =>
      request['object'] !== null && JSON.stringify(request['object']).includes('second')
        ? patch({ op: 'add', path: '/data/again', value: 'yes' })
        : patch({ op: 'add', path: '/data/first', value: 'yes' }),
    );
    hooks.at('/b-second', () => patch({ op: 'add', path: '/data/second', value: 'yes' }));
    await install(setup, 'mutating', 'a-first', { reinvocationPolicy: 'IfNeeded' });
    await install(setup, 'mutating', 'b-second', { admissionReviewVersions: ['v2', 'v1beta1', 'v1'] });
    const made = await until(
      () => post('a'),
      ({ json }) => json['data'] !== undefined && 'second' in (json['data'] as object),
    );
    t.strictSame(made.json['data'], { a: 'b', first: 'yes', second: 'yes', again: 'yes' });
    t.equal(hooks.seen.find(({ path }) => path.startsWith('/b-second'))?.review.apiVersion, 'admission.k8s.io/v1beta1');
    await removeAll(setup);
  });

  await t.test('a mutating webhook cannot add unknown fields to a custom object', async (t) => {
    const { admin } = setup.server;
    await admin.request('POST', definitionsPath, { body: cronTabs() });
    await waitServed(admin, 'crontabs.stable.example.com');
    hooks.at('/tabs', () =>
      patch({ op: 'add', path: '/spec/image', value: 'x' }, { op: 'add', path: '/spec/unknown', value: 1 }),
    );
    const rule = { apiGroups: ['stable.example.com'], apiVersions: ['v1'], operations: ['*'], resources: ['crontabs'] };
    await install(setup, 'mutating', 'tabs', { rules: [rule] });
    const body = { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata: { name: 'a' }, spec: {} };
    const made = await until(
      () => admin.request('POST', '/apis/stable.example.com/v1/namespaces/default/crontabs?dryRun=All', { body }),
      ({ json }) => JSON.stringify(json).includes('image'),
    );
    t.strictSame(made.json['spec'], { image: 'x', cronSpec: '5 0 * * *' });
    await removeAll(setup);
  });

  await t.test('a webhook for v1 of a custom resource also receives v2 objects, converted to v1', async (t) => {
    const { admin } = setup.server;
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const version = (name: string, storage: boolean): object => ({ name, storage, served: true, schema });
    const group = 'versions.example.com';
    const definition = {
      metadata: { name: `gadgets.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: 'gadgets', kind: 'Gadget' },
        versions: [version('v1', true), version('v2', false)],
      },
    };
    await admin.request('POST', definitionsPath, { body: definition });
    await waitServed(admin, `gadgets.${group}`);
    hooks.at('/gadgets', () => patch({ op: 'add', path: '/spec', value: { seen: 'yes' } }));
    const rule = { apiGroups: [group], apiVersions: ['v1'], operations: ['*'], resources: ['gadgets'] };
    await install(setup, 'mutating', 'gadgets', { rules: [rule] });
    const body = { apiVersion: `${group}/v2`, kind: 'Gadget', metadata: { name: 'a' } };
    const made = await until(
      () => admin.request('POST', `/apis/${group}/v2/namespaces/default/gadgets?dryRun=All`, { body }),
      ({ json }) => json['spec'] !== undefined,
    );
    t.hasStrict(made.json, { apiVersion: `${group}/v2`, spec: { seen: 'yes' } });
    t.hasStrict(hooks.seen.at(-1)?.review.request, {
      kind: { group, version: 'v1', kind: 'Gadget' },
      requestKind: { group, version: 'v2', kind: 'Gadget' },
      object: { apiVersion: `${group}/v1`, kind: 'Gadget' },
    });
    await removeAll(setup);
  });

  await t.test('an invalid patch from a mutating webhook fails the request with 500', async (t) => {
    const cases: readonly (readonly [string, object, RegExp])[] = [
      ['untyped', { allowed: true, patch: 'W10=' }, /webhook returned response.patch but not response.patchType$/],
      [
        'empty',
        { allowed: true, patchType: 'JSONPatch' },
        /webhook returned response.patchType but not response.patch$/,
      ],
      [
        'broken',
        { allowed: true, patchType: 'JSONPatch', patch: 'e30=' },
        /received undecodable patch in webhook response: json: cannot unmarshal object into Go value of type jsonpatch.Patch$/,
      ],
      [
        'wrong',
        patch({ op: 'remove', path: '/none' }),
        /remove operation does not apply: doc is missing path: "\/none"/,
      ],
      [
        'orphan',
        patch({ op: 'add', path: '/metadata/labels/a', value: 'b' }),
        /occurred: add operation does not apply: doc is missing path: "\/metadata\/labels\/a": missing value$/,
      ],
      [
        'number',
        patch({ op: 'add', path: '/data/a', value: 1 }),
        /^Internal error occurred: json: cannot unmarshal number/,
      ],
      ['quoted', { allowed: 'true' }, /failed to call webhook: json: cannot unmarshal string .*allowed of type bool$/],
    ];
    for (const [name, response, wanted] of cases) {
      hooks.at(`/${name}`, () => response);
      await install(setup, 'mutating', name);
      const answer = await until(
        () => post('a'),
        ({ status }) => status !== 201,
      );
      t.equal(answer.status, 500, name);
      t.match(answer.json['message'], wanted, name);
      await removeAll(setup);
    }
  });
});

void t.test('a webhook response whose patch is null changes nothing', (t) => {
  const response = { uid: 'u', allowed: true, patchType: 'JSONPatch', patch: btoa('null') };
  const answer = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response };
  t.strictSame(operationsOf(readReview({ uid: 'u', version: 'v1', body: {} }, answer, true)), []);
  t.end();
});

void t.test('the object that a webhook receives', async (t) => {
  const setup = await setUp(t);
  const { hooks, server } = setup;
  const resources = ['configmaps', 'services', 'crontabs/scale'];
  const rules = [{ apiGroups: ['*'], apiVersions: ['v1'], operations: ['*'], resources }];
  for (const sort of ['mutating', 'validating'] as const) {
    hooks.at(`/${sort}`, () => ({ allowed: true, warnings: [sort] }));
    await install(setup, sort, sort, { rules });
    await until(
      () => configMapCreator(setup)('a'),
      ({ headers }) => headers.get('warning')?.includes(sort) === true,
    );
  }
  const send = async (method: string, path: string, body: object) => {
    const { json } = await server.admin.request(method, path, { body });
    const [mutating, validating] = hooks.seen.slice(-2).map(({ review }) => review.request['object'] as typeof json);
    return { json, mutating, validating };
  };

  await t.test('a Service has its cluster IP and node ports when it is validated', async (t) => {
    const path = '/api/v1/namespaces/default/services';
    const service = (type: string): object => ({ metadata: { name: 's' }, spec: { type, ports: [{ port: 80 }] } });
    const created = await send('POST', path, service('ClusterIP'));
    t.strictSame(created.validating?.['spec'], created.json['spec']);
    const updated = await send('PUT', `${path}/s`, service('NodePort'));
    t.strictSame(updated.validating?.['spec'], updated.json['spec']);
  });

  await t.test('Services that compete for node ports are admitted once each', async (t) => {
    const path = '/api/v1/namespaces/default/services';
    const ports = Array.from({ length: 40 }, (_, i) => ({ name: `p${i}`, port: 80 + i }));
    const names = ['a', 'b', 'c', 'd'];
    await Promise.all(names.map((name) => send('POST', path, { metadata: { name }, spec: { ports } })));
    const before = hooks.seen.length;
    const spec = { type: 'NodePort', ports };
    const all = await Promise.all(names.map((name) => send('PUT', `${path}/${name}`, { metadata: { name }, spec })));
    const nodePorts = all.flatMap(({ json }) => (json as Service).spec?.ports?.map(({ nodePort }) => nodePort));
    t.equal(new Set(nodePorts).size, names.length * ports.length);
    t.equal(hooks.seen.length - before, 2 * names.length);
  });

  await t.test('a Scale has the metadata and status of its parent when it is validated', async (t) => {
    await send('POST', definitionsPath, cronTabs());
    await waitServed(server.admin, 'crontabs.stable.example.com');
    const path = '/apis/stable.example.com/v1/namespaces/default/crontabs';
    const metadata = { name: 'a' };
    await send('POST', path, { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata, spec: { image: 'x' } });
    const status = { replicas: 3 };
    await server.admin.request('PATCH', `${path}/a/status`, {
      body: { status },
      contentType: 'application/merge-patch+json',
    });
    const { mutating, validating } = await send('PUT', `${path}/a/scale`, { metadata, spec: { replicas: 2 } });
    t.equal(mutating?.metadata?.namespace, 'default');
    t.hasStrict(validating, { metadata: { namespace: 'default' }, spec: { replicas: 2 }, status });
    const managed = { metadata: { name: 'b' }, spec: { image: 'x', replicas: 1 } };
    await send('POST', path, { apiVersion: 'stable.example.com/v1', kind: 'CronTab', ...managed });
    await send('PUT', `${path}/b/scale`, { metadata: managed.metadata, spec: { replicas: 3 } });
    t.notMatch(JSON.stringify(hooks.seen.at(-1)!.review.request['oldObject']), /managedFields/);
  });

  await t.test('mutation sees no timestamps or uid in a new object, and the namespace in an update', async (t) => {
    const path = '/api/v1/namespaces/default/configmaps';
    const time = '2020-01-01T00:00:00Z';
    const metadata = { name: 'copy', uid: '1', creationTimestamp: time, deletionTimestamp: time };
    const created = await send('POST', path, { metadata });
    t.strictSame(created.mutating?.metadata, { name: 'copy', namespace: 'default' });
    const updated = await send('PUT', `${path}/copy`, { metadata: { name: 'copy' } });
    t.equal(updated.mutating?.metadata?.namespace, 'default');
  });
});
