import t, { type Test } from 'tap';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { startTestServer, type TestServer } from '../../../testing/api-server.ts';
import type { RestAnswer } from '../../../client/rest-client.ts';
import { until } from '../testing/webhook-server.ts';

const registration = '/apis/admissionregistration.k8s.io/v1';
const configMaps = '/api/v1/namespaces/default/configmaps';

const rule = (resource: string, group = '', operations = ['CREATE', 'UPDATE']): object => ({
  apiGroups: [group],
  apiVersions: ['v1'],
  operations,
  resources: [resource],
});

const configMap = (name: string, data: Record<string, string>, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, ...metadata },
  data,
});

interface Setting {
  readonly spec: object;
  readonly binding?: object;
}

/** Creates the policy `name` and its binding `<name>-binding`. */
const install = async (
  server: TestServer,
  sort: 'Validating' | 'Mutating',
  name: string,
  setting: Setting,
): Promise<void> => {
  const kind = `${sort}AdmissionPolicy`;
  const lower = kind.toLowerCase();
  const policy = { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name }, spec: setting.spec };
  const made = await server.admin.request('POST', `${registration}/${lower.replace(/y$/, 'ies')}`, { body: policy });
  if (made.status !== 201) throw new Error(made.text);
  const bound = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${kind}Binding`,
    metadata: { name: `${name}-binding` },
    spec: { policyName: name, ...(sort === 'Validating' && { validationActions: ['Deny'] }), ...setting.binding },
  };
  const binding = await server.admin.request('POST', `${registration}/${lower}bindings`, { body: bound });
  if (binding.status !== 201) throw new Error(binding.text);
};

const withServer = async (t: Test, run: (server: TestServer) => Promise<void>): Promise<void> => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  await run(server);
};

void t.test('ValidatingAdmissionPolicy', async (t) => {
  await withServer(t, async (server) => {
    const post = (body: KubeObject, query = ''): Promise<RestAnswer> =>
      server.admin.request('POST', `${configMaps}${query}`, { body });

    await t.test('a validating policy denies a request with Kubernetes’ message', async (t) => {
      await install(server, 'Validating', 'small', {
        spec: {
          matchConstraints: { resourceRules: [rule('configmaps')] },
          matchConditions: [{ name: 'not-system', expression: "!object.metadata.name.startsWith('kube-')" }],
          variables: [
            { name: 'keys', expression: 'object.?data.orValue({}).size()' },
            { name: 'limit', expression: '2' },
            { name: 'fits', expression: 'variables.keys <= variables.limit' },
          ],
          validations: [
            {
              expression: 'variables.fits',
              messageExpression: "'at most ' + string(variables.limit) + ' keys, not ' + string(variables.keys)",
              reason: 'Forbidden',
            },
            { expression: "!has(object.data) || !('bad' in object.data)", message: 'no bad' },
            { expression: "!has(object.data) || !('worse' in object.data)" },
          ],
        },
      });
      const denied = await until(
        () => post(configMap('a', { a: '', b: '', c: '' }), '?dryRun=All'),
        ({ status }) => status === 403,
      );
      const message =
        "ValidatingAdmissionPolicy 'small' with binding 'small-binding' denied request: at most 2 keys, not 3";
      t.hasStrict(denied.json, {
        kind: 'Status',
        code: 403,
        reason: 'Forbidden',
        message: `configmaps "a" is forbidden: ${message}`,
        details: { name: 'a', kind: 'configmaps', causes: [{ message }] },
      });
      const bad = await post(configMap('a', { bad: '' }));
      t.match(bad.json, { code: 422, reason: /^Invalid$/, message: /denied request: no bad$/ });
      const worse = await post(configMap('a', { worse: '' }));
      t.match(worse.json, {
        message: /denied request: failed expression: !has\(object.data\) \|\| !\('worse' in object.data\)$/,
      });
      t.equal((await post(configMap('kube-a', { a: '', b: '', c: '' }))).status, 201, 'match conditions exclude it');
      t.equal((await post(configMap('fine', { a: '' }))).status, 201);
      const update = await server.admin.request('PUT', `${configMaps}/fine`, { body: configMap('fine', { bad: '' }) });
      t.equal(update.status, 422, 'updates are validated too');
    });

    await t.test('the Warn action reports failed validations and evaluation errors as warnings', async (t) => {
      await install(server, 'Validating', 'warns', {
        spec: {
          matchConstraints: { resourceRules: [rule('secrets')] },
          validations: [{ expression: 'object.metadata.labels.team == "a"', message: 'needs a team' }],
        },
        binding: { validationActions: ['Warn', 'Audit'] },
      });
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's', labels: { team: 'b' } } };
      const path = '/api/v1/namespaces/default/secrets?dryRun=All';
      const warned = await until(
        () => server.admin.request('POST', path, { body: secret }),
        ({ headers }) => headers.has('warning'),
      );
      t.equal(warned.status, 201);
      const words =
        "Validation failed for ValidatingAdmissionPolicy 'warns' with binding 'warns-binding': needs a team";
      t.equal(warned.headers.get('warning'), `299 - "${words}"`);
      const bare = await server.admin.request('POST', path, { body: { ...secret, metadata: { name: 's' } } });
      t.match(bare.headers.get('warning'), /resulted in error: no such key: labels/);
    });

    await t.test('a binding finds params by selector, and denies requests if no params match', async (t) => {
      await server.admin.request('POST', configMaps, {
        body: configMap('params', { max: '3' }, { labels: { p: 'x' } }),
      });
      const spec = {
        paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
        matchConstraints: { resourceRules: [rule('deployments', 'apps')] },
        validations: [{ expression: 'object.spec.replicas <= int(params.data.max)', message: 'too many' }],
      };
      await install(server, 'Validating', 'scale', {
        spec,
        binding: { paramRef: { selector: { matchLabels: { p: 'x' } }, parameterNotFoundAction: 'Deny' } },
      });
      const deployment = (replicas: number): object => ({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'd' },
        spec: {
          replicas,
          selector: { matchLabels: { a: 'b' } },
          template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
        },
      });
      const path = '/apis/apps/v1/namespaces/default/deployments?dryRun=All';
      const ask = (replicas: number) => () => server.admin.request('POST', path, { body: deployment(replicas) });
      const denied = await until(ask(4), ({ json }) => String(json['message']).endsWith('too many'));
      t.match(
        denied.json['message'],
        /deployments.apps "d" is forbidden: ValidatingAdmissionPolicy 'scale' .* too many$/,
      );
      t.equal((await ask(3)()).status, 201);
      await server.admin.request('DELETE', `${configMaps}/params`);
      const missing = await until(ask(3), ({ status }) => status !== 201);
      const why = 'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction';
      t.match(missing.json['message'], new RegExp(`denied request: ${why}$`));
    });

    await t.test('a policy applies only to selected objects, and can call the authorizer', async (t) => {
      await install(server, 'Validating', 'guard', {
        spec: {
          matchConstraints: {
            resourceRules: [rule('services', '', ['*'])],
            objectSelector: { matchLabels: { guarded: 'yes' } },
            namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } },
          },
          validations: [
            {
              expression:
                "authorizer.group('').resource('services').namespace('default').check('create').allowed() && " +
                "authorizer.requestResource.check('nonsense').allowed() && request.userInfo.username == 'admin'" +
                " && namespaceObject.metadata.name == 'default'",
            },
            {
              expression: "authorizer.serviceAccount('default', 'default').path('/x').check('get').allowed()",
              message: 'sa',
            },
          ],
        },
      });
      const service = (labels: object): object => ({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 's', labels },
        spec: { ports: [{ port: 80 }] },
      });
      const post = (labels: object, namespace: string): Promise<RestAnswer> =>
        server.admin.request('POST', `/api/v1/namespaces/${namespace}/services?dryRun=All`, { body: service(labels) });
      const denied = await until(
        () => post({ guarded: 'yes' }, 'default'),
        ({ status }) => status === 422,
      );
      t.match(denied.json['message'], /denied request: sa$/, 'the first validation passes, the second fails');
      t.equal((await post({}, 'default')).status, 201);
      t.equal((await post({ guarded: 'yes' }, 'kube-system')).status, 201);
    });

    await t.test('a policy validates custom resources, and uses them as params', async (t) => {
      const schema = { type: 'object', properties: { max: { type: 'integer' }, size: { type: 'integer' } } };
      const definition = {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: 'boxes.example.com' },
        spec: {
          group: 'example.com',
          scope: 'Namespaced',
          names: { plural: 'boxes', kind: 'Box' },
          versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
        },
      };
      const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
      await server.admin.request('POST', definitions, { body: definition });
      const boxes = '/apis/example.com/v1/namespaces/default/boxes';
      const box = (name: string, fields: object): object => ({
        apiVersion: 'example.com/v1',
        kind: 'Box',
        metadata: { name },
        ...fields,
      });
      const made = await until(
        () => server.admin.request('POST', boxes, { body: box('limit', { max: 3 }) }),
        ({ status }) => status === 201,
      );
      t.equal(made.status, 201);
      await install(server, 'Validating', 'boxes', {
        spec: {
          paramKind: { apiVersion: 'example.com/v1', kind: 'Box' },
          matchConstraints: { resourceRules: [rule('boxes', 'example.com')] },
          validations: [{ expression: 'object.size <= params.max', message: 'too large' }],
        },
        binding: { paramRef: { name: 'limit', parameterNotFoundAction: 'Deny' } },
      });
      const denied = await until(
        () => server.admin.request('POST', `${boxes}?dryRun=All`, { body: box('a', { size: 4 }) }),
        ({ json }) => String(json['message']).endsWith('too large'),
      );
      t.match(denied.json['message'], /^boxes.example.com "a" is forbidden: .* denied request: too large$/);
    });

    await t.test('a policy that denies everything can still be deleted', async (t) => {
      await install(server, 'Validating', 'deny-all', {
        spec: {
          matchConstraints: {
            resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }],
          },
          validations: [{ expression: 'false', message: 'no' }],
        },
      });
      await until(
        () => post(configMap('x', {}), '?dryRun=All'),
        ({ status }) => status === 422,
      );
      const path = `${registration}/validatingadmissionpolicies/deny-all`;
      t.equal((await server.admin.request('DELETE', path)).status, 200);
    });
  });
});

void t.test('MutatingAdmissionPolicy', async (t) => {
  await withServer(t, async (server) => {
    const post = (body: KubeObject): Promise<RestAnswer> =>
      server.admin.request('POST', `${configMaps}?dryRun=All`, { body });

    await t.test('ApplyConfiguration mutates an object; an IfNeeded policy reruns after changes', async (t) => {
      await install(server, 'Mutating', 'a-last', {
        spec: {
          reinvocationPolicy: 'IfNeeded',
          matchConstraints: { resourceRules: [rule('configmaps')] },
          mutations: [
            {
              patchType: 'ApplyConfiguration',
              applyConfiguration: {
                expression: `has(object.metadata.labels) && 'by' in object.metadata.labels
                  ? Object{metadata: Object.metadata{annotations: {"seen": "yes"}}} : Object{}`,
              },
            },
          ],
        },
      });
      await install(server, 'Mutating', 'labels', {
        spec: {
          reinvocationPolicy: 'Never',
          matchConstraints: { resourceRules: [rule('configmaps')] },
          variables: [{ name: 'who', expression: 'request.userInfo.username' }],
          mutations: [
            {
              patchType: 'ApplyConfiguration',
              applyConfiguration: { expression: 'Object{metadata: Object.metadata{labels: {"by": variables.who}}}' },
            },
          ],
        },
      });
      const made = await until(
        () => post(configMap('a', { k: 'v' }, { labels: { own: 'x' } })),
        ({ json }) => json.metadata?.annotations !== undefined,
      );
      t.hasStrict(made.json, {
        metadata: { labels: { own: 'x', by: 'admin' }, annotations: { seen: 'yes' } },
        data: { k: 'v' },
      });
    });

    await t.test('a mutating policy sees /scale as a Scale, and merges list items by all map keys', async (t) => {
      const mutate = (name: string, resource: string, expression: string) =>
        install(server, 'Mutating', name, {
          spec: {
            reinvocationPolicy: 'Never',
            matchConstraints: { resourceRules: [rule(resource, 'apps')] },
            mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
          },
        });
      const inContainer = (fields: string): string =>
        `Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{
          containers: [Object.spec.template.spec.containers{name: "c", ${fields}}]}}}}`;
      const port = 'Object.spec.template.spec.containers.ports{containerPort: 53, protocol: "UDP"}';
      await mutate(
        'scale',
        'deployments/scale',
        'Object{spec: Object.spec{replicas: object.spec.replicas * 10 + oldObject.spec.replicas}}',
      );
      await mutate('udp', 'deployments', inContainer(`ports: [${port}]`));
      const containers = [{ name: 'c', image: 'i', ports: [{ containerPort: 53 }] }];
      const labels = { a: 'b' };
      const body = {
        metadata: { name: 'd' },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
      };
      const path = '/apis/apps/v1/namespaces/default/deployments';
      const dryRun = () => server.admin.request('POST', `${path}?dryRun=All`, { body });
      const { text } = await until(dryRun, ({ text }) => text.includes('UDP'));
      t.match(text, '"ports":[{"containerPort":53,"protocol":"TCP"},{"containerPort":53,"protocol":"UDP"}]');
      await server.admin.request('POST', path, { body });
      await mutate('args', 'deployments', inContainer('args: ["a"]'));
      const refused = await until(dryRun, ({ text }) => text.includes('atomic'));
      t.match(refused.text, 'may not mutate atomic arrays, maps or structs: .spec.template.spec.containers[0].args');
      const scaled = await server.admin.request('PUT', `${path}/d/scale`, {
        body: { metadata: { name: 'd' }, spec: { replicas: 2 } },
      });
      t.strictSame(scaled.json['spec'], { replicas: 21 }, 'only the policy for deployments/scale applies');
    });

    await t.test('a policy applies a JSON patch, and denies the request if its expression fails', async (t) => {
      await install(server, 'Mutating', 'patches', {
        spec: {
          reinvocationPolicy: 'Never',
          matchConstraints: { resourceRules: [rule('secrets')] },
          mutations: [
            {
              patchType: 'JSONPatch',
              jsonPatch: {
                expression: `[
                  JSONPatch{op: "add", path: "/metadata/annotations", value: {}},
                  JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey("a/b"), value: object.metadata.labels.x}
                ]`,
              },
            },
          ],
        },
      });
      const secret = (labels: object): object => ({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 's', labels },
      });
      const ask = (labels: object) => () =>
        server.admin.request('POST', '/api/v1/namespaces/default/secrets?dryRun=All', { body: secret(labels) });
      const made = await until(ask({ x: '1' }), ({ json }) => json.metadata?.annotations !== undefined);
      t.hasStrict(made.json, { metadata: { annotations: { 'a/b': '1' } } });
      const refused = await ask({})();
      t.equal(refused.status, 403);
      t.match(refused.json['message'], /^policy 'patches' with binding 'patches-binding' denied request: expression '/);
      t.match(refused.json['message'], /resulted in error: no such key: labels|no such key: x/);
    });
  });
});

void t.test('policies check webhook configurations, but not policies and bindings', async (t) => {
  await withServer(t, async (server) => {
    const matchConstraints = { resourceRules: [rule('*', 'admissionregistration.k8s.io')] };
    const setting = { spec: { matchConstraints, validations: [{ expression: 'false' }] } };
    await install(server, 'Validating', 'never', setting);
    for (const sort of ['mutating', 'validating']) {
      const path = `${registration}/${sort}webhookconfigurations?dryRun=All`;
      const denied = await until(
        () => server.admin.request('POST', path, { body: { metadata: { name: 'a' } } }),
        ({ status }) => status !== 201,
      );
      t.match(denied.text, /'never-binding' denied request/, sort);
    }
    await t.resolves(install(server, 'Validating', 'another', setting));
  });
});
