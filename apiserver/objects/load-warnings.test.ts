import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';

void t.test('a write that sets a mistyped kuorum.dev/load gets a warning', async (t) => {
  const { admin, stop } = await startTestServer();
  t.teardown(stop);
  const path = '/api/v1/namespaces/default/configmaps';
  const write = async (method: string, at: string, load: string): Promise<string | null> => {
    const body = { metadata: { name: 'owner', annotations: { 'kuorum.dev/load': load } } };
    return (await admin.request(method, at, { body })).headers.get('warning');
  };
  t.match(await write('POST', path, 'CPU=2'), /unknown setting .*CPU=2/);
  t.match(await write('PUT', `${path}/owner`, 'cpu=2 memory=1GB'), /invalid value in .*memory=1GB/);
  t.equal(await write('PUT', `${path}/owner`, 'cpu=2 memory=1GB'), null, 'an unchanged annotation gets no warning');
  t.equal(await write('PUT', `${path}/owner`, 'cpu=2 memory=1Gi'), null);
});
