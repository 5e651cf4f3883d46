import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { pod } from '../../api/kinds/core/pod.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import type { Operation } from '../storage/etcd-client.ts';
import { encodeForStore } from '../storage/stored-json.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import type { EndpointServices } from '../endpoints/resource-request.ts';
import { InternalObjectStore } from './internal-object-store.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { ResourceCatalog, type CustomSource } from '../registry/catalog.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { Storages } from './storages.ts';
import { cronTabs, entriesOf } from '../testing/custom-definitions.ts';

const group = 'stable.example.com';
const key = `/registry/${group}/crontabs/default/one`;

/** Returns a CronTab CRD that serves v1 and v2. The argument becomes the default value of `spec.cronSpec`. */
function definitionOf(cronSpec: string): KubeObject {
  const text = JSON.stringify(cronTabs()).replace('5 0 * * *', cronSpec);
  const definition = JSON.parse(text) as { spec: { versions: object[] } };
  const [v1] = definition.spec.versions;
  definition.spec.versions = [v1 as object, { ...v1, name: 'v2', storage: false }];
  return definition;
}

async function setUp(): Promise<Storages> {
  const client = new MemoryEtcd().client();
  const object = { apiVersion: `${group}/v1`, kind: 'CronTab', metadata: { name: 'one' }, spec: { image: 'x' } };
  const value = new TextEncoder().encode(JSON.stringify(object));
  await client.write({ guards: [], operations: [{ put: { key, value } }] });
  return new Storages(client, 'registry', systemClock, silentLog);
}

void t.test('concurrent reads of a custom object each get the API version that they asked for', async (t) => {
  const storages = await setUp();
  t.teardown(() => storages.stop());
  const stores = entriesOf(definitionOf('1 * * * *')).entries.map((entry) => storages.of(entry).store);
  await Promise.all(stores.map(({ cache }) => cache.waitFor(1, 60_000)));
  const read = await Promise.all(stores.map((store) => store.read(key)));
  t.strictSame(
    read.map((one) => one?.object.apiVersion),
    [`${group}/v2`, `${group}/v1`],
  );
});

void t.test('InternalObjectStore.list applies the new defaults after a CRD changes', async (t) => {
  const storages = await setUp();
  t.teardown(() => storages.stop());
  let custom = entriesOf(definitionOf('1 * * * *'));
  let changes = 0;
  const catalog = new ResourceCatalog({
    get changes() {
      return changes;
    },
    entries: () => custom,
    catchUp: () => Promise.resolve(),
    synced: () => Promise.resolve(true),
  });
  const services = { storageOf: (entry) => storages.of(entry) } as Partial<EndpointServices> as EndpointServices;
  const objects = new InternalObjectStore(() => services, catalog);
  const list = async (): Promise<unknown> => {
    for (const entry of custom.entries) await storages.of(entry).store.cache.waitFor(1, 60_000);
    return (await objects.list(group, 'crontabs')).map(({ spec }) => spec);
  };
  t.strictSame(await list(), [{ image: 'x', cronSpec: '1 * * * *' }]);
  custom = entriesOf(definitionOf('2 * * * *'));
  changes++;
  t.strictSame(await list(), [{ image: 'x', cronSpec: '2 * * * *' }]);
});

void t.test('InternalObjectStore.list does not keep the objects of emptied namespaces in memory', async (t) => {
  const client = new MemoryEtcd().client();
  const storages = new Storages(client, 'registry', systemClock, silentLog);
  t.teardown(() => storages.stop());
  const { prefix, store } = storages.of(pod);
  store.cache.start();
  const services = { storageOf: (entry) => storages.of(entry) } as Partial<EndpointServices> as EndpointServices;
  const objects = new InternalObjectStore(() => services, new ResourceCatalog({} as CustomSource));
  const write = async (operation: Operation): Promise<boolean> =>
    store.cache.waitFor((await client.write({ guards: [], operations: [operation] })).revision, 60_000);
  const listed = async (namespace: string): Promise<WeakRef<object>> =>
    new WeakRef(await objects.list('', 'pods', namespace));

  const lists: WeakRef<object>[] = [];
  for (const namespace of ['a', 'b', 'c']) {
    const key = `${prefix}${namespace}/web`;
    const value = encodeForStore({ kind: 'Pod', apiVersion: 'v1', metadata: { name: 'web', namespace } });
    await write({ put: { key, value } });
    lists.push(await listed(namespace));
    await write({ delete: { key } });
  }
  t.equal(await objects.list('', 'pods', 'd'), await objects.list('', 'pods', 'd'), 'an unchanged list is reused');
  await setImmediate();
  collectGarbage();
  t.strictSame(lists.filter((list) => list.deref() !== undefined).length, 0);
});

void t.test('a request that still uses an outdated CRD does not stop the cache of the current CRD', async (t) => {
  const storages = await setUp();
  t.teardown(() => storages.stop());
  const old = entriesOf(definitionOf('1 * * * *')).entries[0]!;
  const current = entriesOf(definitionOf('2 * * * *')).entries[0]!;
  storages.retain([old]);
  storages.retain([current]);
  const { cache } = storages.of(current).store;
  await cache.waitFor(1, 60_000);
  t.ok((await storages.of(old).store.update(key, () => ({ object: 'delete' }))).deleted);
  t.ok(cache.ready, 'the watch cache of the current CRD keeps running');
});
