import t from 'tap';
import { createKubeClient } from '../../../client/kube-client.ts';
import { endpoints } from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { ensureEndpoints } from './ensure-endpoints.ts';

void t.test('ensureEndpoints updates the Endpoints when an address changes', async (t) => {
  const server = new FakeApiServer([endpoints]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(() => client.close().then(() => server.close()));
  for (const ip of ['10.95.0.1', '10.95.0.1', '10.97.0.1']) {
    const subsets = [{ addresses: [{ ip }] }];
    await ensureEndpoints(client, { metadata: { name: 'dns', namespace: 'ns' }, subsets });
    t.strictSame((await client.resource(endpoints).get('dns', 'ns')).subsets, subsets);
  }
});

void t.test('ensureEndpoints updates the addresses even if another client writes in between', async (t) => {
  const server = new FakeApiServer([endpoints]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(() => client.close().then(() => server.close()));
  const metadata = { name: 'dns', namespace: 'ns' };
  const labels = { team: 'a' };
  server.store.create(endpoints, 'ns', { metadata });
  server.intercept = (method) => {
    if (method !== 'PUT') return undefined;
    server.intercept = () => undefined;
    server.store.patch(endpoints, 'ns', 'dns', { metadata: { labels } }, '');
    return undefined;
  };
  const subsets = [{ addresses: [{ ip: '10.95.0.1' }] }];
  await ensureEndpoints(client, { metadata, subsets });
  t.hasStrict(await client.resource(endpoints).get('dns', 'ns'), { metadata: { labels }, subsets });
});
