import t, { type Test } from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { Storages } from '../objects/storages.ts';
import { entries } from '../registry/registry.ts';
import { EtcdError, type EtcdClient } from './etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import type { CachedObject } from './cached-object.ts';

/**
 * Returns a store of ConfigMaps whose first `losses` writes get no response. Each such write is passed to `lose`, which
 * decides whether and when it reaches etcd.
 */
async function storeLosing(
  t: Test,
  etcd: MemoryEtcd,
  lose: (write: () => Promise<unknown>) => Promise<void>,
  losses = 1,
) {
  const client = etcd.client();
  let writes = 0;
  const write: EtcdClient['write'] = async (request) => {
    if (request.operations.length === 0 || writes++ >= losses) return client.write(request);
    await lose(() => client.write(request));
    throw new EtcdError('unknown-outcome', 'connection lost');
  };
  const storages = new Storages({ ...client, write }, '/registry', systemClock, silentLog);
  const { store } = storages.of(entries.find(({ storage }) => storage === 'configmaps')!);
  store.cache.start();
  t.teardown(() => storages.stop());
  await store.cache.waitFor(0, 60_000);
  return store;
}

const key = '/registry/configmaps/default/a';
const object = { metadata: { name: 'a', namespace: 'default', uid: 'first' } };

void t.test('a delayed create does not bring the object back after a successful retry and a delete', async (t) => {
  const late: (() => Promise<unknown>)[] = [];
  const store = await storeLosing(t, new MemoryEtcd(), async (write) => void late.push(write));
  t.equal((await store.create(key, object))?.object.metadata?.uid, 'first');
  await store.update(key, () => ({ object: 'delete' }));
  await late[0]!();
  t.equal(await store.read(key), undefined);
});

void t.test('a create whose response is lost is not retried after another client has deleted the object', async (t) => {
  const etcd = new MemoryEtcd();
  const store = await storeLosing(t, etcd, async (write) => {
    await write();
    await etcd.client().write({ guards: [], operations: [{ delete: { key } }] });
  });
  t.equal((await store.create(key, object))?.object.metadata?.uid, 'first');
  t.equal(await store.read(key), undefined);
});

void t.test(
  'a server can still create objects after another server’s lost create has moved the CreateFence',
  async (t) => {
    const etcd = new MemoryEtcd();
    // each store loses its first write
    const other = await storeLosing(t, etcd, async () => {});
    await other.create(key, object);
    const store = await storeLosing(t, etcd, async () => {});
    t.equal(await store.create(key, { metadata: { ...object.metadata, uid: 'second' } }), undefined);
    t.ok(await other.create(`${key}2`, object));
  },
);

const countOf = (cached?: CachedObject): number => Number(cached?.object.metadata?.labels?.['count'] ?? 0);
const increment = (now?: CachedObject) => ({
  object: { metadata: { ...object.metadata, labels: { count: `${countOf(now) + 1}` } } },
});

void t.test('an update whose response is lost happens once, whatever other clients do meanwhile', async (t) => {
  const check = async (seed: number): Promise<void> => {
    const random = seededRandom(seed);
    const etcd = new MemoryEtcd();
    const other = await storeLosing(t, etcd, async () => {}, 0);
    await other.create(key, object);
    const isDeleted = random.below(3) === 0;
    let othersCount = 0;
    let last: CachedObject | undefined;
    const interfere = async (times: number): Promise<void> => {
      for (let i = 0; i < times; i++, othersCount++) await other.update(key, increment);
    };
    const store = await storeLosing(t, etcd, async (write) => {
      // our write may arrive before the other client's changes. Without a deletion, it also arrives after them
      if (isDeleted || random.below(2) === 0) await write();
      await interfere(random.below(2) === 0 ? 1 : random.below(40));
      if (isDeleted) last = (await other.update(key, () => ({ object: 'delete' }))).object;
      else await write();
    });
    await store.update(key, increment);
    last ??= await other.read(key);
    t.equal(countOf(last), othersCount + 1, `seed ${seed}`);
  };
  await Promise.all(Array.from({ length: 24 }, (_, seed) => check(seed)));
});

for (const happens of [true, false]) {
  void t.test(`a delete takes effect once if its ${happens ? 'response' : 'request'} is lost`, async (t) => {
    const etcd = new MemoryEtcd();
    const other = await storeLosing(t, etcd, async () => {}, 0);
    await other.create(key, object);
    const successor = { metadata: { ...object.metadata, uid: 'second' } };
    const lose = async (write: () => Promise<unknown>): Promise<void> => {
      if (happens) await write().then(() => other.create(key, successor));
    };
    const store = await storeLosing(t, etcd, lose, happens ? 1 : 2);
    t.equal((await store.update(key, () => ({ object: 'delete' }))).object.object.metadata?.uid, 'first');
    t.equal((await other.read(key))?.object.metadata?.uid, happens ? 'second' : undefined);
  });
}

void t.test('a write has an unknown outcome if its response is lost and etcd then becomes unavailable', async (t) => {
  let writes = 0;
  const gone = () => Promise.reject(new EtcdError(writes++ === 0 ? 'unknown-outcome' : 'unavailable', 'gone'));
  const store = await storeLosing(t, new MemoryEtcd(), gone, 2);
  t.equal(await store.create(key, object).catch((error: EtcdError) => error.kind), 'unknown-outcome');
});

void t.test('an update that throws or changes nothing runs again only if the object has changed', async (t) => {
  const etcd = new MemoryEtcd();
  const store = await storeLosing(t, etcd, async () => {}, 0);
  const created = await store.create(key, object);
  await store.cache.waitFor(created!.modRevision, 60_000);
  for (const isOvertaken of [false, true]) {
    for (const isRefused of [false, true]) {
      const seen: (number | undefined)[] = [];
      const decide = async (current: CachedObject | undefined) => {
        if (seen.push(current?.modRevision) === 1 && isOvertaken) await store.update(key, () => ({ object }));
        if (isRefused) throw new Error('refused');
        return { object: current!.object };
      };
      const answer = await store.update(key, decide).catch(() => undefined);
      const latest = (await store.read(key))!.modRevision;
      t.strictSame([seen.length, seen.at(-1)], [isOvertaken ? 2 : 1, latest]);
      t.equal(answer?.object.modRevision, isRefused ? undefined : latest);
      await store.cache.waitFor(latest, 60_000);
    }
  }
});
