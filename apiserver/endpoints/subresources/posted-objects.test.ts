import t from 'tap';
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
  for (const [path, fields] of Object.entries(bodies)) {
    t.equal((await post(path, { name: 'web', namespace: 'shop' }, fields)).status, 400, `${path}: another namespace`);
    t.equal((await post(path, { name: 'web', namespace: 'default' }, fields)).status, 201, `${path}: same namespace`);
  }

  const { uid } = account.json['metadata'] as ObjectMeta;
  t.equal((await post(token, { uid: 'deleted' })).status, 409, 'the uid of an earlier account');
  t.equal((await post(token, { uid })).status, 201, 'the uid of the account');
  t.hasStrict((await post(token, {})).json, { metadata: { uid } }, 'the response names the uid');
});
