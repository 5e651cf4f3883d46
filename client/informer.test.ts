import t from 'tap';
import type { Test } from 'tap';
import { sleep, systemClock, type Clock } from '../base/clock.ts';
import { silentLog, type Log } from '../base/log.ts';
import { seededRandom } from '../base/random.ts';
import { InformerFactory, ResourceInformer, type InformerEnvironment } from './informer.ts';
import { createKubeClient } from './kube-client.ts';
import { configMaps, podGroups } from './resources.ts';
import { eventually } from '../testing/eventually.ts';
import { FakeApiServer } from './testing/fake-api-server.ts';
import { FakeStatus } from './testing/fake-store.ts';
import type { KubeObject, ResourceClient } from './types.ts';
import { TestClock } from '../base/testing/test-clock.ts';
import { nextTurn } from '../base/time/slices.ts';

async function start(test: Test, environment: InformerEnvironment = {}) {
  const server = new FakeApiServer([configMaps]);
  const url = await server.listen();
  const client = createKubeClient({ servers: [url] });
  const informer = new ResourceInformer<KubeObject>(client.resource(configMaps), {}, environment);
  const log: string[] = [];
  informer.addHandlers({
    added: (o) => void log.push(`+${o.metadata?.name ?? ''}`),
    updated: (_, o) => void log.push(`~${o.metadata?.name ?? ''}`),
    deleted: (o) => void log.push(`-${o.metadata?.name ?? ''}`),
  });
  test.teardown(async () => {
    await informer.stop();
    await client.close();
    await server.close();
  });
  const put = (name: string): KubeObject => server.store.create(configMaps, 'default', { metadata: { name } });
  const watches = (): string[] => server.requests.filter((r) => r.includes('watch=true'));
  const lists = (): number => server.requests.filter((r) => r.includes('limit=')).length;
  return { server, client, informer, log, put, watches, lists };
}

void t.test('informer lists, then follows adds, updates and deletes', async (test) => {
  const { server, informer, log, put } = await start(test);
  put('a');
  informer.start();
  await informer.synced();
  test.strictSame(log, ['+a']);
  put('b');
  server.store.patch(configMaps, 'default', 'a', { data: { x: '1' } }, '');
  server.store.delete(configMaps, 'default', 'b', undefined);
  await eventually('three events', () => log.length === 4);
  test.strictSame(log, ['+a', '+b', '~a', '-b']);
  test.strictSame(
    informer.lister.list('default').map((o) => o.metadata?.name),
    ['a'],
  );
  test.equal(informer.lister.get('a', 'default')?.kind, 'ConfigMap');
});

void t.test('informer caches no managedFields, neither from lists nor from watches', async (test) => {
  const { server, informer, log } = await start(test);
  const managedFields = [{ manager: 'kubectl', operation: 'Update' as const }];
  const put = (name: string): KubeObject =>
    server.store.create(configMaps, 'default', { metadata: { name, managedFields } });
  put('listed');
  informer.start();
  await informer.synced();
  put('watched');
  await eventually('both', () => log.length === 2);
  test.strictSame(
    informer.lister.list().map(({ metadata }) => metadata?.managedFields),
    [undefined, undefined],
  );
});

void t.test('informer resumes a dropped watch from the last version without a new list', async (test) => {
  const { server, informer, log, put, watches, lists } = await start(test);
  informer.start();
  await informer.synced();
  await eventually('watching', () => watches().length === 1);
  put('a');
  await eventually('a', () => log.length === 1);
  server.dropWatches();
  put('b');
  await eventually('b', () => log.length === 2);
  test.strictSame(log, ['+a', '+b']);
  test.equal(lists(), 1);
  test.match(watches()[1], /resourceVersion=2/);
});

void t.test('informer lists again after 410 and reports deletions', async (test) => {
  const { server, informer, log, put, watches, lists } = await start(test);
  put('a');
  put('b');
  informer.start();
  await informer.synced();
  await eventually('watching', () => watches().length === 1);
  server.dropWatches();
  server.store.delete(configMaps, 'default', 'a', undefined);
  server.store.patch(configMaps, 'default', 'b', { data: {} }, '');
  server.store.compact();
  await eventually('relisted', () => log.length === 4);
  test.strictSame(log, ['+a', '+b', '~b', '-a']);
  test.equal(lists(), 2);
});

void t.test('informer reports a delete and an add if a relist finds a new uid for the name', async (test) => {
  const { server, informer, log, put, watches } = await start(test);
  put('a');
  informer.start();
  await informer.synced();
  await eventually('watching', () => watches().length === 1);
  server.dropWatches();
  server.store.delete(configMaps, 'default', 'a', undefined);
  put('a');
  server.store.compact();
  await eventually('relisted', () => log.length === 3);
  test.strictSame(log, ['+a', '-a', '+a']);
});

void t.test('informer restarts a watch that stays silent', async (test) => {
  const { informer, watches } = await start(test, { watchIdleMsMax: 100 });
  informer.start();
  await informer.synced();
  await eventually('a second watch', () => watches().length >= 2);
  test.pass();
});

void t.test('informer reads long lists in pages', async (test) => {
  const { informer, put, lists } = await start(test);
  for (let i = 0; i < 1001; i++) put(`c${i}`);
  informer.start();
  await informer.synced();
  test.equal(informer.lister.list().length, 1001);
  test.equal(lists(), 3);
});

void t.test('informer continues if a handler throws', async (test) => {
  const { informer, put, log } = await start(test);
  informer.addHandlers({
    added: () => {
      throw new Error('a bug');
    },
  });
  put('a');
  put('b');
  informer.start();
  await informer.synced();
  test.strictSame(log, ['+a', '+b']);
});

void t.test('synced rejects when the informer stops before its first list', async (test) => {
  const { informer, server } = await start(test);
  server.intercept = () => new FakeStatus(500, '', 'away');
  informer.start();
  const synced = informer.synced();
  await Promise.all([informer.stop(), test.rejects(synced, /stopped/)]);
});

void t.test('informer converges after random writes, dropped watches, 503 errors and compactions', async (test) => {
  for (const seed of [1, 2, 3]) {
    const random = seededRandom(seed);
    const { server, informer } = await start(test);
    const seen = new Map<string, string>();
    const note = (o: KubeObject): void => void seen.set(o.metadata?.name ?? '', o.metadata?.resourceVersion ?? '');
    informer.addHandlers({
      added: note,
      updated: (_, o) => note(o),
      deleted: (o) => void seen.delete(o.metadata?.name ?? ''),
    });
    informer.start();
    for (let step = 0; step < 300; step++) {
      const name = `c${random.below(20)}`;
      const exists = server.store.find(configMaps, 'default', name) !== undefined;
      const action = random.below(20);
      if (action === 0) server.dropWatches();
      else if (action === 1) server.store.compact();
      else if (action === 2)
        server.intercept = () => (random.below(3) === 0 ? new FakeStatus(503, '', 'away') : undefined);
      else if (!exists) server.store.create(configMaps, 'default', { metadata: { name } });
      else if (action < 10) server.store.delete(configMaps, 'default', name, undefined);
      else server.store.patch(configMaps, 'default', name, { data: { step: String(step) } }, '');
      if (random.below(4) === 0) await sleep(random.below(5));
    }
    server.intercept = () => undefined;
    const versions = (objects: KubeObject[]): string =>
      objects
        .map((o) => `${o.metadata?.name ?? ''}@${o.metadata?.resourceVersion ?? ''}`)
        .sort(byText)
        .join();
    await eventually('equal', () => versions(informer.lister.list()) === versions(server.store.list(configMaps)));
    test.equal(
      [...seen]
        .map((pair) => pair.join('@'))
        .sort(byText)
        .join(),
      versions(server.store.list(configMaps)),
      `seed ${seed}`,
    );
    await informer.stop();
  }
});

const byText = (a: string, b: string): number => (a < b ? -1 : 1);
void t.test(
  'informer with mayBeUnknown is empty if the server returns 403 and does not serve the resource',
  async (test) => {
    const server = new FakeApiServer([configMaps]);
    const client = createKubeClient({ servers: [await server.listen()] });
    const factory = new InformerFactory(client);
    test.teardown(async () => {
      await factory.stop();
      await client.close();
      await server.close();
    });
    // imitate an RBAC role from before an upgrade, which does not yet allow this resource
    server.intercept = (_, path) =>
      path.endsWith('/podgroups') ? new FakeStatus(403, 'Forbidden', 'podgroups is forbidden') : undefined;
    const informer = factory.informer(podGroups, { mayBeUnknown: true });
    factory.start();
    await informer.synced();
    test.strictSame(informer.lister.list(), []);
  },
);

void t.test('informer with mayBeForbidden is empty if the server returns 403', async (test) => {
  const server = new FakeApiServer([podGroups]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const factory = new InformerFactory(client);
  test.teardown(async () => {
    await factory.stop();
    await client.close();
    await server.close();
  });
  server.intercept = () => new FakeStatus(403, 'Forbidden', 'podgroups is forbidden');
  const informer = factory.informer(podGroups, { mayBeForbidden: true });
  factory.start();
  await informer.synced();
  test.strictSame(informer.lister.list(), []);
});

void t.test('informer warns once when a failure has lasted a minute', async (test) => {
  let nowMs = 0;
  const after: Clock['after'] = (_, action) => {
    nowMs += 10_000;
    return systemClock.after(0, action);
  };
  const warnedAtMs: number[] = [];
  const log: Log = { ...silentLog, child: () => log, warn: () => void warnedAtMs.push(nowMs) };
  const { server, informer } = await start(test, { log, clock: { ...systemClock, monotonicMs: () => nowMs, after } });
  // list requests fail for the first 50 seconds, and watch requests always fail
  server.intercept = () =>
    nowMs < 50_000 || server.requests.at(-1)?.includes('watch=true')
      ? new FakeStatus(403, 'Forbidden', 'denied')
      : undefined;
  informer.start();
  await eventually('five minutes have passed', () => nowMs > 300_000);
  test.strictSame(warnedAtMs, [110_000]);
});

void t.test('informer backs off while each watch ends with an ERROR event', async (test) => {
  const clock = new TestClock();
  let watches = 0;
  const resource = {
    ref: configMaps,
    list: async () => ({ metadata: { resourceVersion: '1' }, items: [] }),
    async *watch() {
      watches++;
      yield { type: 'ERROR', object: { code: 500, message: 'conversion webhook failed' } };
    },
  } as unknown as ResourceClient<KubeObject>;
  const informer = new ResourceInformer(resource, {}, { clock, random: seededRandom(1) });
  informer.start();
  while (clock.nowMs() < 10_000) {
    await nextTurn();
    clock.advance(100);
  }
  await informer.stop();
  test.ok(watches > 1 && watches < 10, `${watches} watches in 10 s`);
});

void t.test('informer backs off while each list succeeds and its watch expires at once', async (test) => {
  const clock = new TestClock();
  let lists = 0;
  const resource = {
    ref: configMaps,
    list: async () => ({ metadata: { resourceVersion: String(++lists) }, items: [] }),
    async *watch() {
      yield { type: 'ERROR', object: { code: 410, reason: 'Expired', message: 'too old resource version' } };
    },
  } as unknown as ResourceClient<KubeObject>;
  const informer = new ResourceInformer(resource, {}, { clock, random: seededRandom(1) });
  informer.start();
  while (clock.nowMs() < 10_000) {
    await nextTurn();
    clock.advance(100);
  }
  await informer.stop();
  test.ok(lists > 1 && lists < 10, `${lists} lists in 10 s`);
});

void t.test('informer resumes a broken watch quickly, although lists had failed before it', async (test) => {
  const clock = new TestClock();
  let lists = 0;
  const watchedAtMs: number[] = [];
  const resource = {
    ref: configMaps,
    async list() {
      if (++lists < 7) throw new Error('away');
      return { metadata: { resourceVersion: '1' }, items: [] };
    },
    async *watch() {
      if (watchedAtMs.push(clock.nowMs()) === 1) await sleep(2000, clock);
      yield { type: 'ERROR', object: { code: 500, message: 'away' } };
    },
  } as unknown as ResourceClient<KubeObject>;
  const informer = new ResourceInformer(resource, {}, { clock, random: seededRandom(1) });
  informer.start();
  while (watchedAtMs.length < 2) {
    await nextTurn();
    clock.advance(100);
  }
  await informer.stop();
  test.ok(watchedAtMs[1]! - watchedAtMs[0]! < 2500, watchedAtMs.join());
});
