import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { newTokenKey } from '../../../testing/certificates.ts';

void t.test('an object that is posted to a subresource must refer to the object in the URL', async (t) => {
  const server = await startTestServer({ serviceAccounts: { signingKey: newTokenKey() } });
  t.teardown(() => server.stop());
  const post = (path: string, metadata: ObjectMeta, fields = {}) =>
    server.admin.request('POST', `/api/v1/namespaces/default/${path}`, { body: { metadata, ...fields } });
  const account = await post('serviceaccounts', { name: 'web' });
  await post('pods', { name: 'web' }, { spec: { serviceAccountName: 'web', containers: [{ name: 'c', image: 'i' }] } });

  const token = 'serviceaccounts/web/token';
  const binding = { target: { name: 'node' } };
  const bodies = { [token]: {}, 'bindings?dryRun=All': binding, 'pods/web/binding': binding, 'pods/web/eviction': {} };
  t.equal((await post('pods/web/binding?dryRun=All', {}, binding)).status, 400, 'a binding without a name');
  for (const [path, fields] of Object.entries(bodies)) {
    t.equal((await post(path, { name: 'web', namespace: 'shop' }, fields)).status, 400, `${path}: another namespace`);
    t.equal((await post(path, { name: 'web', namespace: 'default' }, fields)).status, 201, `${path}: same namespace`);
  }

  const { uid } = account.json['metadata'] as ObjectMeta;
  t.equal((await post(token, { uid: 'deleted' })).status, 409, 'the uid of an earlier account');
  t.equal((await post(token, { uid })).status, 201, 'the uid of the account');
  t.hasStrict((await post(token, {})).json, { metadata: { uid } }, 'the response names the uid');
});

void t.test('a policy sees the defaults of a TokenRequest', async (t) => {
  const server = await startTestServer({ serviceAccounts: { signingKey: newTokenKey() } });
  t.teardown(() => server.stop());
  const post = (path: string, spec?: object) =>
    server.admin.request('POST', path, { body: { metadata: { name: 'web' }, spec } });
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['serviceaccounts/token'] };
  const expression =
    "object.spec.expirationSeconds <= 3600 && object.spec.audiences != [] && object.metadata.name != ''";
  const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic';
  await post(`${policies}ies`, { matchConstraints: { resourceRules: [rule] }, validations: [{ expression }] });
  await post(`${policies}ybindings`, { policyName: 'web', validationActions: ['Deny'] });
  await post('/api/v1/namespaces/default/serviceaccounts');
  const statusFor = async (spec: object) =>
    (await server.admin.request('POST', '/api/v1/namespaces/default/serviceaccounts/web/token', { body: { spec } }))
      .status;
  await eventually('the policy applies', async () => (await statusFor({ expirationSeconds: 7200 })) === 422);
  t.equal(await statusFor({}), 201);
});

void t.test('the namespace in a review follows the same rules as in a stored object', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const post = async (path: string, namespace: string): Promise<number> => {
    const spec = { user: 'u', resourceAttributes: { namespace: 'default', verb: 'get', resource: 'pods' } };
    const body = { metadata: { namespace }, spec };
    return (await server.admin.request('POST', `/apis/authorization.k8s.io/v1/${path}`, { body })).status;
  };
  const local = 'namespaces/default/localsubjectaccessreviews';
  t.equal(await post(local, 'shop'), 400, 'another namespace than in the URL');
  t.equal(await post(local, ''), 201, 'no namespace');
  t.equal(await post('subjectaccessreviews', 'default'), 201, 'a cluster-scoped review ignores the namespace');
});
