import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';
import type { ServiceAccount } from '../../types/core-v1.ts';

const path = '/api/v1/namespaces/default/serviceaccounts';

void t.test('a service account keeps only the names of its secrets', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const body = { metadata: { name: 'robot' }, secrets: [{ name: 'token', namespace: 'other', kind: 'Secret' }] };
  const created = await server.admin.request('POST', path, { body });
  const updated = await server.admin.request('PUT', `${path}/robot`, { body });
  for (const { json } of [created, updated]) t.strictSame((json as ServiceAccount).secrets, [{ name: 'token' }]);
});
