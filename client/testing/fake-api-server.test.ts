import t from 'tap';
import { createKubeClient } from '../kube-client.ts';
import { configMaps } from '../resources.ts';
import type { ListOptions } from '../types.ts';
import { FakeApiServer } from './fake-api-server.ts';

void t.test('the fake API server applies selectors to list and deletecollection', async (t) => {
  const server = new FakeApiServer([configMaps]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(() => Promise.all([client.close(), server.close()]));
  for (const name of ['a', 'b', 'c']) server.store.create(configMaps, 'n', { metadata: { name, labels: { name } } });
  const names = async (options: ListOptions) =>
    (await client.resource(configMaps).list(options)).items.map(({ metadata }) => metadata?.name);
  t.strictSame(await names({ fieldSelector: 'metadata.name!=a' }), ['b', 'c']);
  t.strictSame(await names({ fieldSelector: 'metadata.name==a' }), ['a']);
  t.strictSame(await names({ labelSelector: 'name in (a,c)' }), ['a', 'c']);
  await client.request(
    'DELETE',
    '/api/v1/namespaces/n/configmaps?labelSelector=name!=a&fieldSelector=metadata.name!=b',
  );
  t.strictSame(await names({}), ['a', 'b']);
});
