import t from 'tap';
import { sleep } from '../base/clock.ts';
import { changeGatePath } from './change-gate.ts';
import { startTestServer } from '../testing/api-server.ts';
import { eventually } from '../testing/eventually.ts';
import type { EtcdClient } from './storage/etcd-client.ts';
import { MemoryEtcd } from './testing/memory-etcd.ts';
import { cronTabs, definitionsPath, waitServed } from './testing/custom-definitions.ts';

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
  t.equal((await admin.request('POST', '/apis/example.com/v1/leases', { body: lease })).status, 409, 'no custom ones');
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

const definitionName = 'crontabs.stable.example.com';
const cronTabsPath = '/apis/stable.example.com/v1/namespaces/default/crontabs';
const series = { 'the clean-up of a CRD': `${definitionsPath}/${definitionName}`, deletecollection: cronTabsPath };

for (const [title, path] of Object.entries(series)) {
  void t.test(`${title} deletes no more objects after a restore`, async (t) => {
    const store = new MemoryEtcd().client();
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
    let deletes = 0;
    const write: EtcdClient['write'] = async (request) => {
      if (request.operations.some((each) => 'delete' in each && each.delete.key.includes('/crontabs/'))) {
        deletes++;
        await resumed;
      }
      return store.write(request);
    };
    const server = await startTestServer({ etcdClient: { ...store, write } });
    t.teardown(() => server.stop());
    const { admin } = server;
    await admin.request('POST', definitionsPath, { body: cronTabs() });
    await waitServed(admin, definitionName);
    for (let i = 0; i < 20; i++) {
      const body = { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata: { name: `tab-${i}` } };
      await admin.request('POST', cronTabsPath, { body });
    }
    const key = `/registry/apiextensions.k8s.io/customresourcedefinitions/${definitionName}`;
    const { value } = (await store.range({ key })).kvs[0]!;

    const deletion = admin.request('DELETE', path);
    await eventually('all workers are deleting an object', () => deletes === 8);
    await admin.request('PUT', changeGatePath);
    const { revision } = await store.write({ guards: [], operations: [{ put: { key, value } }] });
    await admin.request('DELETE', `${changeGatePath}?resourceVersion=${revision}`);
    resume();
    await deletion;
    // the server handles one CRD at a time, so the clean-up has ended when it serves the next one
    const next: unknown = JSON.parse(JSON.stringify(cronTabs()).replaceAll('stable.', 'next.'));
    await admin.request('POST', definitionsPath, { body: next });
    await waitServed(admin, 'crontabs.next.example.com');
    t.equal(deletes, 8);
  });
}
