import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { eventually } from '../../testing/eventually.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import type { ObjectCodec } from './object-codec.ts';
import { WatchCache, type WatchCacheOptions } from './watch-cache.ts';

const prefix = '/registry/configmaps/';

async function startCache(t: Test, options: Omit<WatchCacheOptions, 'prefix'>): Promise<WatchCache> {
  const cache = new WatchCache({ prefix, ...options });
  cache.start();
  t.teardown(() => cache.stop());
  await cache.waitFor(1, 60_000);
  return cache;
}

void t.test('a subscriber to one key gets only the events of that key, plus every reset of the cache', async (t) => {
  const client = new MemoryEtcd().client();
  const cache = await startCache(t, { client });
  const heard: string[] = [];
  const subscribe = (who: string, name?: string): (() => void) =>
    cache.subscribe(
      {
        event: ({ type, current }) => heard.push(`${who}: ${type} ${current.key.slice(prefix.length)}`),
        reset: () => heard.push(`${who}: reset`),
      },
      name && prefix + name,
    );
  const write = async (...names: string[]): Promise<void> => {
    const value = new TextEncoder().encode('{"kind":"ConfigMap"}');
    const operations = names.map((name) => ({ put: { key: prefix + name, value } }));
    const { revision } = await client.write({ guards: [], operations });
    await cache.waitFor(revision, 60_000);
  };
  subscribe('all');
  const leave = subscribe('first', 'a');
  subscribe('second', 'a');
  subscribe('none', 'c');
  await write('a', 'b');
  t.strictSame(heard.splice(0), ['all: ADDED a', 'first: ADDED a', 'second: ADDED a', 'all: ADDED b']);
  leave();
  await client.write({ guards: [], operations: [{ delete: { key: `${prefix}a` } }] });
  await write('b');
  t.strictSame(heard.splice(0), ['all: DELETED a', 'second: DELETED a', 'all: MODIFIED b']);
  cache.stop();
  t.strictSame(heard, ['all: reset', 'second: reset', 'none: reset']);
});

void t.test('the cache does not advance its revision past an object whose conversion has failed', async (t) => {
  const client = new MemoryEtcd().client();
  let fail: (why: Error) => void = () => {};
  const failing = new Promise<never>((_, reject) => (fail = reject));
  let conversions = 0;
  const codec: ObjectCodec = {
    fromStored: (objects) => (++conversions === 1 ? failing : objects),
    toStored: (object) => object,
  };
  const cache = await startCache(t, { client, codec, log: silentLog });
  const put = async (name: string): Promise<number> => {
    const value = new TextEncoder().encode('{"kind":"ConfigMap"}');
    return (await client.write({ guards: [], operations: [{ put: { key: prefix + name, value } }] })).revision;
  };
  await put('a');
  const reached = cache.waitFor(await put('b'), 60_000);
  fail(new Error('the webhook is down'));
  t.equal(await reached, true);
  t.strictSame(
    [...cache.range(prefix)].map(({ key }) => key),
    [`${prefix}a`, `${prefix}b`],
  );
});

void t.test('a large batch of events is applied completely before any later event', async (t) => {
  const client = new MemoryEtcd().client();
  const cache = await startCache(t, { client, log: silentLog });
  const heard: string[] = [];
  cache.subscribe({
    event: ({ type, current, revision }) => heard.push(`${revision} ${type} ${current.key.slice(prefix.length)}`),
    reset: () => heard.push('reset'),
  });
  const put = (name: string, text: string): { put: { key: string; value: Uint8Array } } => ({
    put: { key: prefix + name, value: new TextEncoder().encode(text) },
  });
  const long = JSON.stringify({ kind: 'ConfigMap', data: { text: 'x'.repeat(600_000) } });
  const batch = ['a', 'b', 'c'].map((name) => put(name, name === 'b' ? `${long}}` : long));
  const first = (await client.write({ guards: [], operations: batch })).revision;
  const second = (await client.write({ guards: [], operations: [put('a', '{"kind":"ConfigMap"}')] })).revision;
  await cache.waitFor(second, 60_000);
  t.strictSame(
    heard,
    [`${first} ADDED a`, `${first} ADDED c`, `${second} MODIFIED a`],
    'unreadable objects are skipped',
  );
});

void t.test('a watch from an old revision gets the original objects, even if only their JSON was kept', async (t) => {
  const client = new MemoryEtcd().client();
  const cache = await startCache(t, { client });
  // encode the JSON of every second version only, as if a watch had sent just those
  cache.subscribe({ event: ({ current, revision }) => revision % 2 === 0 && current.json, reset: () => {} });
  const key = `${prefix}a`;
  const expected: object[] = [];
  for (let i = 0; i < 1200; i++) {
    const object = { kind: 'ConfigMap', apiVersion: 'v1', data: { i: `${i}` } };
    const value = new TextEncoder().encode(JSON.stringify(object));
    const { revision } = await client.write({ guards: [], operations: [{ put: { key, value } }] });
    expected.push({ ...object, metadata: { resourceVersion: `${revision}` } });
  }
  const { revision } = await client.write({ guards: [], operations: [{ delete: { key } }] });
  await cache.waitFor(revision, 60_000);
  const events = cache.since(1) ?? [];
  t.equal(events.pop()?.type, 'DELETED');
  t.strictSame(
    events.map(({ current }) => current.object),
    expected,
  );
  t.strictSame(
    events.map(({ current }) => JSON.parse(current.json) as object),
    expected,
  );
  t.strictSame(
    events.slice(1).map(({ previous }) => previous?.object),
    expected.slice(0, -1),
  );
});

void t.test('the cache logs only one warning if its initial list fails repeatedly', async (t) => {
  const etcd = new MemoryEtcd().client();
  let failures = 2;
  const range: typeof etcd.range = (request) =>
    failures-- > 0 ? Promise.reject(new Error('denied')) : etcd.range(request);
  const warnings: object[] = [];
  await startCache(t, { client: { ...etcd, range }, log: { ...silentLog, warn: (fields) => warnings.push(fields) } });
  t.strictSame(warnings, [{ prefix, error: 'denied' }]);
});

async function storeWithObject() {
  const client = new MemoryEtcd().client();
  const value = new TextEncoder().encode('{"kind":"ConfigMap"}');
  await client.write({ guards: [], operations: [{ put: { key: `${prefix}a`, value } }] });
  return client;
}

void t.test('an object that could not be decrypted returns once its key is known', async (t) => {
  const client = await storeWithObject();
  const range = client.range.bind(client);
  let unreadable: string | undefined = 'no matching key';
  client.range = async (request) => {
    const page = await range(request);
    return { ...page, kvs: page.kvs.map((kv) => ({ ...kv, unreadable })) };
  };
  const cache = await startCache(t, { client });
  let resets = 0;
  cache.subscribe({ event: () => {}, reset: () => resets++ });
  cache.age();
  await nextTurn();
  t.ok(cache.unreadable(prefix) && resets === 0, 'watches continue while the object stays unreadable');
  unreadable = undefined;
  cache.age();
  await eventually('the cache has the object', () => cache.get(`${prefix}a`) !== undefined);
  t.equal(cache.unreadable(prefix), undefined);
});

void t.test('an unreadable custom object does not hide the others', async (t) => {
  const client = await storeWithObject();
  const put = (name: string, text: string) =>
    client.write({ guards: [], operations: [{ put: { key: prefix + name, value: Buffer.from(text) } }] });
  await put('listed', '{"kind":');
  const codec: ObjectCodec = {
    fromStored: (objects) => objects.map((object) => ({ ...object, kind: 'Converted' })),
    toStored: (object) => object,
  };
  const cache = await startCache(t, { client, codec });
  let resets = 0;
  cache.subscribe({ event: () => {}, reset: () => resets++ });
  await put('watched', '{"kind":');
  await cache.waitFor((await put('z', '{"kind":"ConfigMap"}')).revision, 60_000);
  const kinds = [...cache.range(prefix)].map(({ object }) => object.kind);
  const unreadable = cache.unreadable(prefix)?.values.map(({ key }) => key.slice(prefix.length));
  t.strictSame(kinds, ['Converted', 'Converted']);
  t.strictSame(unreadable, ['listed', 'watched']);
  t.equal(resets, 0);
});

void t.test('a cache whose conversion keeps failing spends a small part of its time on tries', async (t) => {
  const clock = new TestClock();
  let busyMs = 0;
  const fromStored = (): Promise<never> => {
    busyMs += 100;
    return new Promise((_, reject) => clock.after(100, () => reject(new Error('refused'))));
  };
  const codec = { fromStored } as unknown as ObjectCodec;
  const cache = new WatchCache({ prefix, client: await storeWithObject(), clock, codec });
  cache.start();
  t.teardown(() => cache.stop());
  for (let step = 0; step < 600; step++) {
    await nextTurn();
    clock.advance(100);
  }
  t.ok(busyMs >= 500 && busyMs <= 6000, `${busyMs} ms of a minute`);
});

void t.test('a cache whose conversion fails at once backs off, until a request waits for it', async (t) => {
  const clock = new TestClock();
  let tries = 0;
  let isBroken = true;
  const codec: ObjectCodec = {
    fromStored: (objects) => (tries++, isBroken ? Promise.reject(new Error('refused')) : objects),
    toStored: (object) => object,
  };
  const cache = new WatchCache({ prefix, client: await storeWithObject(), clock, codec });
  cache.start();
  t.teardown(() => cache.stop());
  const pass = async (ms: number): Promise<void> => {
    for (let step = 0; step < ms / 100; step++) {
      await nextTurn();
      clock.advance(100);
    }
  };
  await pass(60_000);
  t.ok(tries >= 6 && tries <= 15, `${tries} tries in a minute`);
  isBroken = false;
  const filled = cache.waitFor(0, 500);
  await pass(500);
  t.equal(await filled, true);
});

void t.test('the cache reaches each revision of another resource without waiting for a timer', async (t) => {
  const client = new MemoryEtcd().client();
  const cache = await startCache(t, { client, clock: new TestClock() });
  for (let i = 0; i < 3; i++) {
    const operations = [{ put: { key: '/registry/secrets/a', value: new Uint8Array() } }];
    const { revision } = await client.write({ guards: [], operations });
    t.equal(await Promise.race([cache.waitFor(revision, 60_000), nextTurn()]), true);
  }
});
