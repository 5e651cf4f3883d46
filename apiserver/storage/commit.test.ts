import t, { type Test } from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { Storages } from '../objects/storages.ts';
import { entries } from '../registry/registry.ts';
import { commit } from './commit.ts';
import { EtcdError, type EtcdClient } from './etcd-client.ts';
import { MemoryEtcd } from './memory-etcd.ts';
import { withMark } from './write-mark.ts';

const value = (text: string): Uint8Array => withMark(text);
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes).split('\n')[0] ?? '';

/** Loses the answers of the first `times` writes: before they happen, or after. */
function losing(
  client: EtcdClient,
  when: 'before' | 'after',
  times: number,
  afterLoss?: () => Promise<unknown>,
): EtcdClient {
  let left = times;
  return {
    ...client,
    write: async (request) => {
      if (left-- <= 0) return client.write(request);
      if (when === 'after') await client.write(request);
      await afterLoss?.();
      throw new EtcdError('unknown-outcome', 'connection lost');
    },
  };
}

async function store(client: EtcdClient, key: string, contents: string): Promise<number> {
  return (await client.write({ guards: [], operations: [{ put: { key, value: value(contents) } }] })).revision;
}

const losses = ['before', 'after'] as const;

for (const when of losses) {
  void t.test(`commit is carried out once when answers are lost ${when} the write`, async (t) => {
    const client = new MemoryEtcd().client();
    const flaky = (): EtcdClient => losing(client, when, 2);

    const created = await commit(flaky(), { key: '/c', expected: 0, value: value('1') });
    t.ok(created.done);
    const first = (await client.range({ key: '/c' })).kvs[0];
    t.equal(first?.version, 1);
    t.equal(created.done && created.revision, first?.modRevision);

    const updated = await commit(flaky(), { key: '/c', expected: first?.modRevision ?? 0, value: value('2') });
    t.ok(updated.done);
    const second = (await client.range({ key: '/c' })).kvs[0];
    t.equal(second?.version, 2);

    const deleted = await commit(flaky(), { key: '/c', expected: second?.modRevision ?? 0, value: undefined });
    t.ok(deleted.done);
    t.equal((await client.range({ key: '/c' })).count, 0);
  });
}

void t.test('commit finds its own write below a later one', async (t) => {
  const client = new MemoryEtcd().client();
  const revision = await store(client, '/k', 'base');
  const flaky = losing(client, 'after', 1, () => store(client, '/k', 'later'));
  const result = await commit(flaky, { key: '/k', expected: revision, value: value('mine') });
  t.match(result, { done: true, revision: revision + 1 });
  t.equal(text((await client.range({ key: '/k' })).kvs[0]?.value), 'later');
});

void t.test('commit does not confuse another client’s equal write with its own', async (t) => {
  const client = new MemoryEtcd().client();
  const revision = await store(client, '/k', 'n: 1');
  const flaky = losing(client, 'before', 1, () => store(client, '/k', 'n: 2'));
  const result = await commit(flaky, { key: '/k', expected: revision, value: value('n: 2') });
  t.equal(result.done, false);
});

void t.test('commit reports an unknown outcome', async (t) => {
  const client = new MemoryEtcd().client();
  let writes = 0;
  const dying: EtcdClient = {
    ...client,
    write: async () => {
      throw new EtcdError(writes++ === 0 ? 'unknown-outcome' : 'unavailable', 'gone');
    },
  };
  const error = await commit(dying, { key: '/k', expected: 0, value: value('1') }).catch((e: unknown) => e);
  t.equal((error as EtcdError).kind, 'unknown-outcome');
});

/**
 * The ConfigMaps of an API server whose first write gets no answer. `lose` gets that write, and may execute it at any
 * time.
 */
async function storeLosing(t: Test, etcd: MemoryEtcd, lose: (write: () => Promise<unknown>) => Promise<void>) {
  const client = etcd.client();
  let writes = 0;
  const write: EtcdClient['write'] = async (request) => {
    if (writes++ > 0) return client.write(request);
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

void t.test('a creation that arrives after its repetition and a deletion does not bring the object back', async (t) => {
  const late: (() => Promise<unknown>)[] = [];
  const store = await storeLosing(t, new MemoryEtcd(), async (write) => void late.push(write));
  t.equal((await store.create(key, object))?.object.metadata?.uid, 'first');
  await store.update(key, () => ({ object: 'delete' }));
  await late[0]!();
  t.equal(await store.read(key), undefined);
});

void t.test('a creation without an answer is not repeated after another client has deleted the object', async (t) => {
  const etcd = new MemoryEtcd();
  const store = await storeLosing(t, etcd, async (write) => {
    await write();
    await etcd.client().write({ guards: [], operations: [{ delete: { key } }] });
  });
  t.equal((await store.create(key, object))?.object.metadata?.uid, 'first');
  t.equal(await store.read(key), undefined);
});

void t.test('a creation follows the fence of another API server, and still finds a name taken', async (t) => {
  const etcd = new MemoryEtcd();
  const other = await storeLosing(t, etcd, async () => {});
  await other.create(key, object);
  const store = await storeLosing(t, etcd, async () => {});
  t.equal(await store.create(key, { metadata: { ...object.metadata, uid: 'second' } }), undefined);
  t.ok(await other.create(`${key}2`, object));
});
