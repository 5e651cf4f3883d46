import t from 'tap';
import { sleep } from '../base/clock.ts';
import { changeGatePath } from './change-gate.ts';
import { startTestServer } from '../testing/api-server.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';

void t.test('ChangeGate refuses writes that are based on the state before a restore', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const create = async (name: string, seen?: number): Promise<number> => {
    const headers: Record<string, string> = seen === undefined ? {} : { 'kuorum-seen': String(seen) };
    return (await admin.request('POST', configMaps, { body: { metadata: { name } }, headers })).status;
  };
  t.equal(await create('before', 1), 201, 'before any restore, every change is accepted');
  const first = await admin.request('GET', configMaps);
  const version = Number(first.json.metadata?.resourceVersion);

  const stopped = new AbortController();
  const quiet = admin.watch(
    `/api/v1/secrets?watch=true&allowWatchBookmarks=true&resourceVersion=${version - 1}`,
    stopped.signal,
  );
  const bookmark = quiet.next();
  t.equal((await admin.request('PUT', changeGatePath)).status, 200);
  t.equal(await create('closed'), 409);
  const lease = { metadata: { name: 'operator' }, spec: { holderIdentity: 'me' } };
  const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
  t.equal((await admin.request('POST', leases, { body: lease })).status, 201, 'Leases can be written');
  t.equal((await admin.request('GET', configMaps)).status, 200);

  const written = version + 1; // the Lease stands in for the writes of a restore
  t.equal((await admin.request('DELETE', `${changeGatePath}?resourceVersion=${written}`)).status, 200);
  const { value } = await bookmark;
  t.equal(value?.type, 'BOOKMARK', 'an idle watch gets a bookmark after the restore');
  t.ok(Number(value?.object.metadata?.resourceVersion) >= written);
  t.equal(await create('open'), 201);
  const path = `/api/v1/secrets?watch=true&allowWatchBookmarks=true&resourceVersion=${version - 1}`;
  const announced = admin.watch(path, stopped.signal).next();
  let event;
  const untilMs = Date.now() + 30_000; // too short for a periodic bookmark, which takes a minute
  do {
    if ((await create('late', written - 1)) !== 409) t.fail('a write based on the old state was not refused');
    event = await Promise.race([announced, sleep(20)]);
  } while (event === undefined && Date.now() < untilMs);
  t.equal(event?.value?.type, 'BOOKMARK', 'a watch that begins after the restore gets a bookmark, too');
  stopped.abort();
  t.equal(await create('current', written), 201);

  const someone = await server.clientFor('CN=someone');
  t.equal((await someone.request('PUT', changeGatePath)).status, 403);
});
