import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';

void t.test('deleting all Jobs warns that their pods stay, unless the request has a propagation policy', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const warningOf = async (query: string): Promise<string | null> =>
    (await server.admin.request('DELETE', `/apis/batch/v1/namespaces/default/jobs${query}`)).headers.get('warning');
  t.match(await warningOf(''), /^299 - "child pods are preserved/);
  t.equal(await warningOf('?propagationPolicy=Background'), null);
  t.equal(await warningOf('?orphanDependents=false'), null);
  t.equal(await warningOf('?labelSelector=!!'), null, 'a refused request');
});
