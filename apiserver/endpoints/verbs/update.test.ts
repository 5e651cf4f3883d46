import t from 'tap';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';

const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
const events = '/api/v1/namespaces/default/events';
const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';

void t.test('PUT of an object that does not exist', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const role = {
    metadata: { name: 'updater' },
    rules: [{ apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['update', 'get'] }],
  };
  const binding = {
    metadata: { name: 'updater' },
    subjects: [{ kind: 'User', name: 'jane', apiGroup: 'rbac.authorization.k8s.io' }],
    roleRef: { kind: 'Role', name: 'updater', apiGroup: 'rbac.authorization.k8s.io' },
  };
  t.equal((await admin.request('POST', `${rbac}/roles`, { body: role })).status, 201);
  t.equal((await admin.request('POST', `${rbac}/rolebindings`, { body: binding })).status, 201);
  const jane = await server.clientFor('CN=jane');
  const body = { metadata: { name: 'l' }, spec: { holderIdentity: 'jane' } };

  await t.test('PUT creates a missing object only for users with the create permission', async (t) => {
    const refused = await jane.request('PUT', `${leases}/l`, { body });
    t.equal(refused.status, 403);
    t.match(refused.json['message'], /User "jane" cannot create resource "leases"/);
    const made = await admin.request('PUT', `${leases}/l`, { body });
    t.equal(made.status, 201);
    const changed = { ...body, metadata: made.json.metadata };
    t.equal((await jane.request('PUT', `${leases}/l`, { body: changed })).status, 200);
  });

  await t.test('PUT creates nothing if the body has the uid of a deleted object', async (t) => {
    const gone = { ...body, metadata: { name: 'm', uid: '8f5e2a9c-0000-4000-8000-000000000000' } };
    const answer = await admin.request('PUT', `${leases}/m`, { body: gone });
    t.equal(answer.status, 409);
    t.match(answer.json['message'], /Precondition failed: UID in precondition: 8f5e2a9c-.*, UID in object meta: $/);
  });
});

void t.test('PUT with the resource version "0" updates unconditionally', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const configMaps = '/api/v1/namespaces/default/configmaps';
  await admin.request('POST', configMaps, { body: { metadata: { name: 'c' }, data: { a: '1' } } });
  for (const [resourceVersion, status] of [
    ['0', 200],
    ['1', 409],
  ] as const) {
    const body = { metadata: { name: 'c', resourceVersion }, data: { a: resourceVersion } };
    t.equal((await admin.request('PUT', `${configMaps}/c`, { body })).status, status, `version ${resourceVersion}`);
  }
});

void t.test('PUT recreates a deleted object, even if the watch cache still has the old object', async (t) => {
  const etcd = new MemoryEtcd();
  const client = etcd.client();
  let holdsBack = false;
  const watch: typeof client.watch = (prefix, from, observer) =>
    client.watch(prefix, from, {
      events: (events, revision) => {
        if (!holdsBack) observer.events(events, revision);
      },
      progress: (revision) => {
        if (!holdsBack) observer.progress(revision);
      },
      closed: (error) => observer.closed(error),
    });
  const server = await startTestServer({ etcdClient: { ...client, watch } });
  t.teardown(() => server.stop());
  const body = { metadata: { name: 'l' }, spec: { holderIdentity: 'a' } };
  const { json, status } = await server.admin.request('PUT', `${leases}/l`, { body });
  t.equal(status, 201);
  t.equal((await server.admin.request('PUT', `${leases}/l`, { body: json })).status, 200);
  holdsBack = true;
  t.equal((await server.admin.request('DELETE', `${leases}/l`)).status, 200);
  t.equal((await server.admin.request('PUT', `${leases}/l`, { body })).status, 201);
});

void t.test('Events share an etcd lease, and get a new one after it is revoked', async (t) => {
  const client = new MemoryEtcd().client();
  const granted: number[] = [];
  const leaseGrant = async (ttlSeconds: number): Promise<string> => {
    granted.push(ttlSeconds);
    return client.leaseGrant(ttlSeconds);
  };
  const server = await startTestServer({ etcdClient: { ...client, leaseGrant } });
  t.teardown(() => server.stop());
  const { admin } = server;
  const body = (name: string): object => ({
    metadata: { name, namespace: 'default' },
    involvedObject: { kind: 'Pod', namespace: 'default', name: 'p' },
    reason: 'Tested',
    count: 1,
  });
  granted.length = 0;
  for (let i = 0; i < 5; i++) {
    t.equal((await admin.request('POST', events, { body: body(`e${i}`) })).status, 201);
  }
  t.strictSame(
    granted.filter((seconds) => seconds > 60),
    [3_660],
  );
  const leaseOf = async (name: string): Promise<string> =>
    (await client.range({ key: `/registry/events/default/${name}` })).kvs[0]?.lease ?? '';
  const shared = await leaseOf('e0');
  t.equal(await leaseOf('e4'), shared);

  await client.leaseRevoke(shared);
  t.equal(
    (await admin.request('POST', events, { body: body('late') })).status,
    201,
    'an Event can be created after the lease was revoked',
  );
  const patch = { body: { count: 2 }, contentType: 'application/merge-patch+json' };
  t.equal((await admin.request('PATCH', `${events}/late`, patch)).status, 200);
  t.not(await leaseOf('late'), shared);
});
