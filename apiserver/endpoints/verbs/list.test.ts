import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';

interface List {
  kind: string;
  metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number };
  items: { metadata: { name: string } }[];
}

const path = '/api/v1/namespaces/default/configmaps';

void t.test('list', async (t) => {
  const etcd = new MemoryEtcd();
  const server = await startTestServer({ etcdClient: etcd.client(), log: silentLog });
  t.teardown(() => server.stop());
  const { admin } = server;
  const names = ['a', 'b', 'c', 'd', 'e'];
  for (const name of names) await admin.request('POST', path, { body: { metadata: { name, labels: { name } } } });
  const get = async (query: string): Promise<List> =>
    (await admin.request('GET', `${path}?${query}`)).json as unknown as List;
  const namesOf = (list: List): string => list.items.map((item) => item.metadata.name).join('');

  await t.test('all pages of a list show the same resourceVersion despite later writes', async (t) => {
    const first = await get('limit=2');
    t.equal((await get('limit=%2B2')).items.length, 2, 'a plus sign is allowed, as in Go');
    t.equal(namesOf(first), 'ab');
    t.equal(first.metadata.remainingItemCount, 3);
    await admin.request('DELETE', `${path}/c`);
    await admin.request('POST', path, { body: { metadata: { name: 'bb' } } });
    const second = await get(`limit=2&continue=${first.metadata.continue ?? ''}`);
    t.equal(namesOf(second), 'cd');
    t.equal(second.metadata.resourceVersion, first.metadata.resourceVersion);
    const last = await get(`limit=2&continue=${second.metadata.continue ?? ''}`);
    t.equal(namesOf(last), 'e');
    t.equal(last.metadata.continue, undefined);
  });

  await t.test('a continue token for a compacted revision gets 410 and a new token', async (t) => {
    const first = await get('limit=2');
    await admin.request('POST', path, { body: { metadata: { name: 'f' } } });
    etcd.compact(etcd.revision);
    const answer = await admin.request('GET', `${path}?limit=2&continue=${first.metadata.continue ?? ''}`);
    t.equal(answer.status, 410);
    const expired = answer.json as unknown as List & { reason: string };
    t.equal(expired.reason, 'Expired');
    t.equal(namesOf(await get(`continue=${expired.metadata.continue ?? ''}`)), 'bbdef');
  });

  await t.test('label and field selectors filter the items', async (t) => {
    t.equal(namesOf(await get('labelSelector=name+in+(a,d)')), 'ad');
    t.equal(namesOf(await get('fieldSelector=metadata.name%3De')), 'e');
    const page = await get('labelSelector=name&limit=1');
    t.equal(page.metadata.remainingItemCount, undefined);
    t.ok(page.metadata.continue);
  });

  await t.test('a future resourceVersion is refused after a timeout', async (t) => {
    const answer = await admin.request('GET', `${path}?resourceVersion=999999&resourceVersionMatch=NotOlderThan`);
    t.equal(answer.status, 504);
    t.match(answer.text, /Too large resource version/);
  });

  await t.test('resourceVersionMatch=Exact lists an earlier state', async (t) => {
    const now = await get('');
    await admin.request('POST', path, { body: { metadata: { name: 'g' } } });
    const before = await get(`resourceVersion=${now.metadata.resourceVersion}&resourceVersionMatch=Exact`);
    t.equal(namesOf(before), namesOf(now));
  });

  await t.test('lists reuse an encoded item only if it is unchanged and in the same API version', async (t) => {
    const again = await get('');
    t.strictSame(await get(''), again);
    await admin.request('PATCH', `${path}/a`, {
      headers: { 'content-type': 'application/merge-patch+json' },
      body: { data: { changed: 'yes' } },
    });
    t.hasStrict((await get('')).items[0], { metadata: { name: 'a' }, data: { changed: 'yes' } });

    const scalers = (version: string): string =>
      `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`;
    const scaleTargetRef = { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' };
    const spec = { scaleTargetRef, maxReplicas: 3, targetCPUUtilizationPercentage: 70 };
    await admin.request('POST', scalers('v1'), { body: { metadata: { name: 'web' }, spec } });
    for (const version of ['v1', 'v2', 'v1']) {
      const { items } = (await admin.request('GET', scalers(version))).json as unknown as { items: { spec: object }[] };
      t.equal('targetCPUUtilizationPercentage' in (items[0]?.spec ?? {}), version === 'v1', version);
    }
  });
});

void t.test('a selector finds its objects among thousands, with and without a limit', async (t) => {
  const client = new MemoryEtcd().client();
  const operations = Array.from({ length: 2_500 }, (_, i) => {
    const metadata = {
      name: `c${String(i).padStart(4, '0')}`,
      namespace: 'default',
      labels: { last: String(i % 500) },
    };
    const value = new TextEncoder().encode(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata }));
    return { put: { key: `/registry/configmaps/default/${metadata.name}`, value } };
  });
  await client.write({ guards: [], operations });
  const server = await startTestServer({ etcdClient: client });
  t.teardown(() => server.stop());
  const get = async (query: string): Promise<List> =>
    (await server.admin.request('GET', `${path}?labelSelector=last%3D7&${query}`)).json as unknown as List;
  const names = ({ items }: List): string[] => items.map(({ metadata }) => metadata.name);
  const all = ['c0007', 'c0507', 'c1007', 'c1507', 'c2007'];
  t.strictSame(names(await get('')), all);
  const first = await get('limit=3');
  t.strictSame(names(first), all.slice(0, 3));
  t.strictSame(names(await get(`limit=3&continue=${first.metadata.continue ?? ''}`)), all.slice(3));
  t.equal((await get('limit=5')).metadata.continue, undefined);
});

void t.test('a selector finds large objects as it finds small ones', async (t) => {
  const server = await startTestServer({ etcdClient: new MemoryEtcd().client(), log: silentLog });
  t.teardown(() => server.stop());
  const message = 'x'.repeat(70_000);
  for (const namespace of ['default', 'kube-public']) {
    for (const name of ['a', 'b']) {
      const metadata = { name, labels: { name }, annotations: namespace === 'default' ? { message } : {} };
      const body = { metadata, involvedObject: { namespace }, type: name, reason: name };
      await server.admin.request('POST', `/api/v1/namespaces/${namespace}/events`, { body });
    }
    const expected = {
      'labelSelector=name%3Da': 'a',
      'fieldSelector=type%3Db': 'b',
      'fieldSelector=metadata.name!%3Da': 'b',
      [`fieldSelector=metadata.namespace%3D${namespace}`]: 'ab',
      'fieldSelector=reason%3Da': 'a',
      'fieldSelector=type%3Da,reason%3Da&labelSelector=name': 'a',
      'fieldSelector=type%3Da,reason%3Db': '',
    };
    for (const [query, names] of Object.entries(expected)) {
      const { json } = await server.admin.request('GET', `/api/v1/namespaces/${namespace}/events?${query}`);
      t.equal((json as unknown as List).items.map(({ metadata }) => metadata.name).join(''), names, query);
    }
  }
});
