import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';
import { readAdmissionManifests } from './read-admission-manifests.ts';

const registration = '/apis/admissionregistration.k8s.io/v1';

const policy = (name: string, resource: string, expression: string): string => `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: ${name}}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: [${resource}]}
  validations: [{expression: "${expression}", message: not here}]
`;
const binding = (name: string): string => `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: ${name}}
spec: {policyName: ${name}, validationActions: [Deny]}
`;
const files = (...texts: string[]): { path: string; text: string }[] =>
  texts.map((text, i) => ({ path: `/etc/policies/${i}.yaml`, text }));

void t.test('policies from files also check writes to policy objects, and the API does not list them', async (t) => {
  const manifests = readAdmissionManifests(
    'ValidatingAdmissionPolicy',
    files(
      `${policy('small.static.k8s.io', 'configmaps', 'size(object.data) < 2')}---${binding('small.static.k8s.io')}`,
      `${policy('own.static.k8s.io', 'validatingadmissionpolicies', "request.operation != 'DELETE'")}---${binding('own.static.k8s.io')}`,
    ),
  );
  const server = await startTestServer({ admission: { manifests: { ValidatingAdmissionPolicy: () => manifests } } });
  t.teardown(() => server.stop());
  const { admin } = server;
  const configMap = (data: object): object => ({ metadata: { generateName: 'a' }, data });
  const path = '/api/v1/namespaces/default/configmaps';
  t.equal((await admin.request('POST', path, { body: configMap({ a: 'b' }) })).status, 201);
  const refused = await admin.request('POST', path, { body: configMap({ a: 'b', c: 'd' }) });
  t.match(refused, { status: 422, text: /small\.static\.k8s\.io.*not here/ });

  const policies = `${registration}/validatingadmissionpolicies`;
  t.strictSame((await admin.request('GET', policies)).json['items'], [], 'the API lists no static policies');
  const body = {
    metadata: { name: 'mine' },
    spec: {
      matchConstraints: {
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['pods'] }],
      },
      validations: [{ expression: 'true' }],
    },
  };
  t.equal((await admin.request('POST', policies, { body })).status, 201);
  t.match(await admin.request('DELETE', `${policies}/mine`), { status: 422, text: /own\.static\.k8s\.io/ });
  const taken = await admin.request('POST', policies, { body: { ...body, metadata: { name: 'x.static.k8s.io' } } });
  t.match(taken, { status: 422, text: /reserved for static manifest-based configurations/ });
});

void t.test('errors in a manifest name the file and the object', (t) => {
  const read = (text: string): unknown => readAdmissionManifests('ValidatingAdmissionPolicy', files(text));
  const good = policy('a.static.k8s.io', 'pods', 'true');
  const cases: [what: string, text: string, words: RegExp][] = [
    ['a wrong suffix', policy('a', 'pods', 'true'), /0\.yaml: ValidatingAdmissionPolicy a: the name must end with/],
    ['a broken expression', policy('a.static.k8s.io', 'pods', '1 +'), /0\.yaml.*spec\.validations\[0\]\.expression/],
    ['an unknown field', good.replace('spec:', 'spec:\n  other: 1'), /unknown field "spec\.other"/],
    ['a paramKind', good.replace('spec:', 'spec:\n  paramKind: {apiVersion: v1, kind: ConfigMap}'), /paramKind/],
    ['another kind', 'apiVersion: v1\nkind: Pod\nmetadata: {name: a}', /Pod a: only ValidatingAdmissionPolicy and/],
    ['a duplicate name', `${good}---${good}`, /a\.static\.k8s\.io is defined twice/],
    [
      'a binding without its policy',
      binding('a.static.k8s.io'),
      /there is no policy a\.static\.k8s\.io in these files/,
    ],
  ];
  for (const [what, text, words] of cases) t.throws(() => read(text), words, what);
  const hook = (config: string): string =>
    `apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingWebhookConfiguration\nmetadata: {name: w.static.k8s.io}\n` +
    `webhooks: [{name: a.b.c, sideEffects: None, admissionReviewVersions: [v1], clientConfig: ${config}}]`;
  const service = '{service: {name: a, namespace: b}}';
  t.throws(() => readAdmissionManifests('ValidatingAdmissionWebhook', files(hook(service))), /use url/);
  const found = readAdmissionManifests('ValidatingAdmissionWebhook', files(hook('{url: "https://localhost/a"}'), ''));
  t.hasStrict(found.get('validatingwebhookconfigurations'), [
    { webhooks: [{ failurePolicy: 'Fail', timeoutSeconds: 10 }] },
  ]);
  t.end();
});
