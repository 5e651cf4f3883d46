import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { Slices } from '../../../base/time/slices.ts';
import { collectGarbage } from '../../../base/system/release-memory.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { RequestContext } from '../../request/request-context.ts';
import { entryFor } from '../../registry/registry.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { WatchCache } from '../../storage/watch-cache.ts';
import { fakeContext } from '../../testing/fake-context.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import type { ResourceRequest } from '../resource-request.ts';
import { watch } from './watch.ts';
import type { RestClient } from '../../../client/rest-client.ts';

interface Frame {
  type: string;
  object: {
    kind?: string;
    code?: number;
    reason?: string;
    rows?: unknown[];
    columnDefinitions?: unknown[];
    metadata?: { name?: string; resourceVersion?: string; annotations?: Record<string, string> };
  };
}

const path = '/api/v1/namespaces/default/configmaps';

const configMap = (name: string, labels: Record<string, string> = {}, data = {}): object => ({
  metadata: { name, labels },
  data,
});

/** Reads the first `count` frames of a watch, then closes it. */
async function frames(client: RestClient, query: string, count: number, from = path): Promise<Frame[]> {
  const abort = new AbortController();
  const seen: Frame[] = [];
  for await (const frame of client.watch(`${from}?watch=true&${query}`, abort.signal)) {
    seen.push(frame);
    if (seen.length === count) break;
  }
  abort.abort();
  return seen;
}

const brief = (seen: Frame[]): string[] => seen.map(({ type, object }) => `${type} ${object.metadata?.name ?? ''}`);

void t.test('watch', async (t) => {
  const etcd = new MemoryEtcd();
  // Advance the store's revision before the server starts, so that version 1 predates the server's watch cache.
  for (const key of ['/x/1', '/x/2']) {
    await etcd.client().write({ guards: [], operations: [{ put: { key, value: new Uint8Array() } }] });
  }
  const server = await startTestServer({ etcdClient: etcd.client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  const create = async (name: string, labels = {}): Promise<string> => {
    const { json } = await admin.request('POST', path, { body: configMap(name, labels) });
    return json.metadata?.resourceVersion ?? '';
  };
  const first = await create('a', { app: 'x' });
  const second = await create('b');

  await t.test('a watch without a resourceVersion begins with the current objects', async (t) => {
    t.strictSame(brief(await frames(admin, '', 2)), ['ADDED a', 'ADDED b']);
    t.strictSame(brief(await frames(admin, 'resourceVersion=0', 2)), ['ADDED a', 'ADDED b']);
  });

  await t.test('a watch that begins with the current objects marks their end, if it allows bookmarks', async (t) => {
    for (const version of ['', '0']) {
      const seen = await frames(admin, `resourceVersion=${version}&allowWatchBookmarks=true&timeoutSeconds=5`, 3);
      t.strictSame(brief(seen), ['ADDED a', 'ADDED b', 'BOOKMARK ']);
      t.strictSame(seen[2]?.object.metadata?.annotations, { 'k8s.io/initial-events-end': 'true' });
    }
  });

  await t.test('a watch from a resourceVersion sends only later events', async (t) => {
    t.strictSame(brief(await frames(admin, `resourceVersion=${first}`, 1)), ['ADDED b']);
    const coming = frames(admin, `resourceVersion=${second}`, 2);
    await sleep(50);
    await create('c');
    await admin.request('DELETE', `${path}/c`);
    t.strictSame(brief(await coming), ['ADDED c', 'DELETED c']);
  });

  await t.test('a watch from a compacted version gets an ERROR 410 Expired', async (t) => {
    const [frame] = await frames(admin, 'resourceVersion=1', 1);
    t.equal(frame?.type, 'ERROR');
    t.hasStrict(frame?.object, { kind: 'Status', code: 410, reason: 'Expired' });
  });

  await t.test('a watch with sendInitialEvents marks the end of the initial objects with a bookmark', async (t) => {
    const query = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
    const seen = await frames(admin, query, 3);
    t.strictSame(brief(seen), ['ADDED a', 'ADDED b', 'BOOKMARK ']);
    t.equal(seen[2]?.object.metadata?.annotations?.['k8s.io/initial-events-end'], 'true');
    t.ok(Number(seen[2]?.object.metadata?.resourceVersion) >= Number(second));
    const abort = new AbortController();
    const { headers } = await admin.fetch('GET', `${path}?watch=true&${query}`, {}, abort.signal);
    abort.abort();
    t.equal(headers.get('content-encoding'), 'gzip', 'the response is compressed');
  });

  await t.test('a compressed watch without any event is valid gzip', async (t) => {
    const query = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&labelSelector=none&timeoutSeconds=1';
    t.strictSame(await frames(admin, query, 1), []);
  });

  await t.test('a watch sends ADDED or DELETED when an object starts or stops matching its selector', async (t) => {
    const { json } = await admin.request('GET', path);
    const coming = frames(admin, `labelSelector=app%3Dy&resourceVersion=${json.metadata?.resourceVersion}`, 3);
    await sleep(50);
    const label = (app: string): Promise<unknown> =>
      admin.request('PATCH', `${path}/a`, {
        body: { metadata: { labels: { app } } },
        contentType: 'application/merge-patch+json',
      });
    await label('y');
    await admin.request('PATCH', `${path}/a`, {
      body: { data: { k: 'v' } },
      contentType: 'application/merge-patch+json',
    });
    await label('x');
    t.strictSame(brief(await coming), ['ADDED a', 'MODIFIED a', 'DELETED a']);
  });

  await t.test('a watch of one name shows only that object, in one namespace or across all', async (t) => {
    const { json } = await admin.request('GET', path);
    const query = `fieldSelector=metadata.name%3Dd&resourceVersion=${json.metadata?.resourceVersion}`;
    const both = Promise.all([path, '/api/v1/configmaps'].map((from) => frames(admin, query, 3, from)));
    await sleep(50);
    for (const name of ['d', 'e', 'd']) {
      await create(name);
      await admin.request('DELETE', `${path}/${name}`);
    }
    for (const seen of await both)
      t.strictSame(brief(seen), ['ADDED d', 'DELETED d', 'ADDED d'], 'no events for the other object');
  });

  await t.test('a watch through the legacy /watch/ path with a name shows only that object', async (t) => {
    const old = '/api/v1/watch/namespaces/default/configmaps/b?timeoutSeconds=1&resourceVersion=0';
    const seen: Frame[] = await Array.fromAsync(admin.watch(old));
    t.strictSame(brief(seen), ['ADDED b']);
  });

  await t.test('omitManagedFields=true removes managedFields from watches and lists', async (t) => {
    const managed = async (query: string): Promise<boolean[]> => {
      const { json } = await admin.request('GET', `${path}?${query}`);
      const [event] = await frames(admin, `resourceVersion=0&${query}`, 1);
      const [item] = json['items'] as { metadata?: { name?: string } }[];
      const listed = item?.metadata;
      const seen = event?.object.metadata;
      t.ok(listed?.name !== undefined && seen?.name !== undefined, 'the list and the watch each return an object');
      return [listed, seen].map((metadata) => metadata !== undefined && 'managedFields' in metadata);
    };
    t.strictSame(await managed(''), [true, true]);
    t.strictSame(await managed('omitManagedFields=true'), [false, false]);
  });

  await t.test('a watch ends after timeoutSeconds, with a bookmark if the client allows it', async (t) => {
    const started = performance.now();
    await create('z');
    const seen: Frame[] = [];
    const query = `watch=true&timeoutSeconds=1&allowWatchBookmarks=true&resourceVersion=${second}&labelSelector=no`;
    for await (const frame of admin.watch(`${path}?${query}`)) seen.push(frame);
    t.ok(performance.now() - started < 30_000);
    t.strictSame(brief(seen), ['BOOKMARK ']);
  });

  await t.test('a watch of Tables has column definitions only in its first event', async (t) => {
    const response = await admin.fetch('GET', `${path}?watch=true&timeoutSeconds=1`, {
      headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    });
    const lines = (await response.text()).trim().split('\n');
    const tables = lines.map((line) => JSON.parse(line) as Frame);
    t.ok((tables[0]?.object.columnDefinitions?.length ?? 0) > 0);
    t.equal(tables[1]?.object.columnDefinitions, null);
    t.ok(tables.every(({ object }) => object.kind === 'Table' && object.rows?.length === 1));
  });

  await t.test('a watch sends protobuf if the client asks for it', async (t) => {
    const response = await admin.fetch('GET', `${path}?watch=true&timeoutSeconds=1`, {
      headers: { accept: 'application/vnd.kubernetes.protobuf;stream=watch' },
    });
    t.equal(response.headers.get('content-type'), 'application/vnd.kubernetes.protobuf;stream=watch');
    const bytes = Buffer.from(await response.arrayBuffer());
    const length = bytes.readUInt32BE(0);
    t.match(bytes.subarray(4, 4 + length).toString('latin1'), /ADDED.*k8s\0/s);
  });
});

void t.test('an open watch does not keep its initial objects in memory', async (t) => {
  const client = new MemoryEtcd().client();
  const prefix = '/registry/configmaps/';
  const cache = new WatchCache({ client, prefix, eventsMax: 1 });
  cache.start();
  t.teardown(() => cache.stop());
  const write = async (name: string): Promise<void> => {
    const value = new TextEncoder().encode(JSON.stringify({ kind: 'ConfigMap', metadata: { name } }));
    const operations = [{ put: { key: `${prefix}default/${name}`, value } }];
    await cache.waitFor((await client.write({ guards: [], operations })).revision, 60_000);
  };
  await write('first');
  const first = ((): WeakRef<object> => new WeakRef(cache.get(`${prefix}default/first`) as object))();

  const abort = new AbortController();
  const { signal } = abort;
  let sent = '';
  const stream = {
    pendingBytes: 0,
    write: (chunk: Uint8Array) => (sent += Buffer.from(chunk).toString()),
    drained: () => Promise.resolve(),
    end: () => {},
    signal,
  };
  const ctx = { ...fakeContext({ info: { resource: 'configmaps', verb: 'watch' } }), signal };
  const request = {
    ctx: { ...ctx, reply: { stream: () => stream } } as unknown as RequestContext,
    entry: entryFor('', 'v1', 'configmaps'),
    services: { clock: systemClock },
    storage: { prefix, store: { cache }, reader: { catchUpOrFail: () => Promise.resolve() } },
  } as unknown as ResourceRequest;
  const watching = watch(request);
  await eventually('the initial object is sent', () => sent.includes('first'));

  // evict the first version from the cache and its event buffer, so that only the watch could still reference it
  for (const name of ['first', 'other', 'other']) await write(name);
  for (let i = 0; i < 50 && first.deref() !== undefined; i++) {
    await sleep(10);
    collectGarbage();
  }
  t.equal(first.deref(), undefined);
  abort.abort();
  await watching;
});

void t.test('a selector over the initial objects lets other work run, and loses no event', async (t) => {
  const server = await startTestServer({ etcdClient: new MemoryEtcd().client(), log: silentLog });
  t.teardown(() => server.stop());
  const create = (name: string, labels = {}): Promise<unknown> =>
    server.admin.request('POST', path, { body: configMap(name, labels) });
  for (const name of 'abcdef') await create(name, 'be'.includes(name) ? { chosen: 'yes' } : {});

  // each object now uses up a time slice
  let aheadMs = 0;
  const monotonicMs = systemClock.monotonicMs.bind(systemClock);
  t.capture(systemClock, 'monotonicMs', () => monotonicMs() + (aheadMs += 10));
  const slices = t.capture(Slices.prototype, 'next', async () => {
    if (slices.calls.length === 3) await create('g', { chosen: 'yes' });
  });
  const seen = await frames(server.admin, 'labelSelector=chosen', 3);
  t.strictSame(brief(seen), ['ADDED b', 'ADDED e', 'ADDED g']);
  t.ok(slices.calls.length >= 6);
});

void t.test('a quiet watch repeats its bookmark every minute', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const from = (await server.admin.request('GET', path)).json.metadata?.resourceVersion;
  const every = systemClock.every.bind(systemClock);
  t.capture(systemClock, 'every', (ms: number, action: () => void) => every(ms === 60_000 ? 20 : ms, action));
  const query = `watch=true&timeoutSeconds=30&allowWatchBookmarks=true&resourceVersion=${from}&labelSelector=no`;
  const types: string[] = [];
  for await (const { type } of server.admin.watch(`${path}?${query}`)) if (types.push(type) === 3) break;
  t.strictSame(types, ['BOOKMARK', 'BOOKMARK', 'BOOKMARK']);
});
