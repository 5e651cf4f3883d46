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

void t.test('a deletion without a body takes its preconditions from the query', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const secrets = '/api/v1/namespaces/default/secrets';
  const remove = async (path: string): Promise<number> => (await server.admin.request('DELETE', path)).status;
  const path = `${secrets}/a`;
  const { json } = await server.admin.request('POST', secrets, { body: { metadata: { name: 'a' } } });
  const { uid, resourceVersion } = json.metadata ?? {};
  t.equal(await remove(`${path}?uid=earlier`), 409, 'another uid');
  t.equal(await remove(`${path}?resourceVersion=1`), 409, 'another version');
  t.equal(await remove(`${path}?uid=&resourceVersion=&dryRun=All`), 200, 'empty values');
  t.equal(await remove(`${path}?uid=${uid}&resourceVersion=${resourceVersion}`), 200, 'both match');
  t.equal(await remove(`${secrets}?resourceVersion=0`), 200, 'a collection');
});
