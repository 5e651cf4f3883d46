import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { InProcessPort } from '../../wire/grpc/in-process.ts';
import { startEtcdMember } from '../../store/etcd/member/member.ts';
import { systemMemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { reserveOptions } from '../../store/etcd/testing/test-cluster.ts';
import { startConnectProxy } from '../egress/testing/connect-proxy.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { findPeer } from '../../testing/peers.ts';
import { prefixEnd, type EtcdClient, type StoreEvent, type EtcdError } from './etcd-client.ts';
import { GrpcEtcdClient } from './grpc-etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

interface Seen {
  events: StoreEvent[];
  progress: number[];
  closed: EtcdError[];
}

function record(client: EtcdClient, prefix: string, start: number): Seen & { cancel(): void; requestProgress(): void } {
  const seen: Seen = { events: [], progress: [], closed: [] };
  const watch = client.watch(prefix, start, {
    events: (events) => seen.events.push(...events),
    progress: (revision) => seen.progress.push(revision),
    closed: (error) => seen.closed.push(error),
  });
  return { ...seen, cancel: () => watch.cancel(), requestProgress: () => watch.requestProgress() };
}

/** Defines the conformance tests, which every EtcdClient must pass. */
function conformance(name: string, connect: () => Promise<{ client: EtcdClient; stop: () => Promise<void> }>): void {
  void t.test(name, async (t) => {
    const { client, stop } = await connect();
    t.teardown(async () => {
      await client.close();
      await stop();
    });
    const put = (key: string, value: string, modRevision?: number) =>
      client.write({
        guards: modRevision === undefined ? [] : [{ key, modRevision }],
        operations: [{ put: { key, value: bytes(value) } }],
      });

    await t.test('a write succeeds only if its guards hold, and otherwise returns the current value', async (t) => {
      const first = await put('/w/a', '1', 0);
      t.ok(first.succeeded);
      const second = await put('/w/a', '2', 0);
      t.notOk(second.succeeded);
      t.equal(text(second.current[0]?.value), '1');
      t.equal(second.current[0]?.modRevision, first.revision);
      t.ok((await put('/w/a', '3', first.revision)).succeeded);
      const { kvs } = await client.range({ key: '/w/a' });
      t.equal(kvs[0]?.version, 2);
      t.equal(kvs[0]?.createRevision, first.revision);
    });

    await t.test('a write without operations checks its guards, and returns the keys without values', async (t) => {
      const { revision } = await put('/q/a', '1');
      const compare = (modRevision: number) =>
        client.write({
          guards: [
            { key: '/q/a', modRevision },
            { key: '/q/none', modRevision: 0 },
          ],
          operations: [],
          keysOnly: true,
        });
      t.match(await compare(revision), { succeeded: true, revision, current: { length: 0 } });
      const { succeeded, current } = await compare(revision - 1);
      t.notOk(succeeded);
      t.match(current[0], { key: '/q/a', modRevision: revision });
      t.equal(current[0]?.value.length, 0);
      t.equal(current[1], undefined);
    });

    await t.test('all operations of a write share a revision', async (t) => {
      const { revision } = await client.write({
        guards: [],
        operations: [
          { put: { key: '/m/a', value: bytes('a') } },
          { put: { key: '/m/b', value: bytes('b') } },
          { delete: { key: '/m/c' } },
        ],
      });
      const { kvs } = await client.range({ key: '/m/', rangeEnd: prefixEnd('/m/') });
      t.strictSame(
        kvs.map((kv) => [kv.key, kv.modRevision]),
        [
          ['/m/a', revision],
          ['/m/b', revision],
        ],
      );
    });

    await t.test('range: limit, count, more, keys only, an older revision', async (t) => {
      for (const key of ['/r/1', '/r/2', '/r/3']) await put(key, key);
      const all = { key: '/r/', rangeEnd: prefixEnd('/r/') };
      const page = await client.range({ ...all, limit: 2 });
      t.match({ count: page.count, more: page.more, length: page.kvs.length }, { count: 3, more: true, length: 2 });
      await put('/r/4', 'x');
      t.equal((await client.range({ ...all, countOnly: true })).count, 4);
      t.equal((await client.range({ ...all, revision: page.revision })).kvs.length, 3);
      t.equal((await client.range({ ...all, keysOnly: true })).kvs[0]?.value.length, 0);
      const future = await client.range({ ...all, revision: page.revision + 1000 }).catch((e: unknown) => e);
      t.equal((future as EtcdError).kind, 'future-revision');
    });

    await t.test('watch: events of the prefix from the start revision on, in order', async (t) => {
      const { revision } = await put('/v/a', '1');
      await put('/other', 'x');
      await client.write({ guards: [], operations: [{ delete: { key: '/v/a' } }] });
      const seen = record(client, '/v/', revision);
      await eventually('two past events', () => seen.events.length === 2);
      await put('/v/b', '2');
      await eventually('a new event', () => seen.events.length === 3);
      t.strictSame(
        seen.events.map((e) => [e.type, e.kv.key, text(e.kv.value)]),
        [
          ['put', '/v/a', '1'],
          ['delete', '/v/a', ''],
          ['put', '/v/b', '2'],
        ],
      );
      if (await client.progressIsOrdered()) {
        const now = (await put('/elsewhere', 'x')).revision;
        seen.requestProgress();
        await eventually('progress', () => (seen.progress.at(-1) ?? 0) >= now);
      }
      seen.cancel();
    });

    await t.test('keys disappear with their lease', async (t) => {
      const lease = await client.leaseGrant(60);
      await client.write({ guards: [], operations: [{ put: { key: '/l/a', value: bytes('a'), lease } }] });
      t.equal((await client.range({ key: '/l/a' })).kvs[0]?.lease, lease);
      t.ok((await client.leaseKeepAlive(lease)) > 0);
      await client.leaseRevoke(lease);
      t.equal((await client.range({ key: '/l/a' })).count, 0);
      t.equal(await client.leaseKeepAlive(lease), 0);
      const refused = client.write({ guards: [], operations: [{ put: { key: '/l/b', value: bytes('b'), lease } }] });
      const error = await refused.catch((e: unknown) => e);
      t.equal((error as EtcdError).kind, 'lease-not-found');
    });
  });
}

conformance('memory etcd', async () => ({ client: new MemoryEtcd().client(), stop: async () => {} }));

conformance('a store member in this process', async () => {
  const { options, remove } = await reserveOptions(1, { grpcServer: 'lean' });
  const port = new InProcessPort((serving) => systemMemberPlatform.serve(serving));
  const platform = { ...systemMemberPlatform, serve: port.serve.bind(port) };
  const member = await startEtcdMember(options[0]!, platform);
  const ownMember = () => port.connect({ peer: 'test', commonName: undefined });
  // no server listens at this URL: the client must use `ownMember` instead
  const client = new GrpcEtcdClient({ servers: ['http://127.0.0.1:1'], ownMember });
  return { client, stop: () => member.stop().then(remove) };
});

conformance('gRPC client through an HTTP proxy', async () => {
  const { options, remove } = await reserveOptions(1, { grpcServer: 'lean' });
  const member = await startEtcdMember(options[0]!, systemMemberPlatform);
  const proxy = await startConnectProxy();
  const url = new URL(options[0]!.listenClientUrls[0]!);
  proxy.routes.set('127.9.9.9:2379', Number(url.port));
  const through = { host: '127.0.0.1', port: proxy.port };
  const client = new GrpcEtcdClient({ servers: ['http://127.9.9.9:2379'], proxy: through });
  return { client, stop: () => Promise.all([proxy.stop(), member.stop()]).then(remove) };
});

const program = findPeer('etcd');
if (program !== undefined) {
  conformance('gRPC client on a real etcd', async () => {
    const { urls, stop } = await startEtcd({ program });
    return { client: new GrpcEtcdClient({ servers: urls }), stop };
  });

  void t.test('the gRPC client fails over from a paused member within seconds, and its watch continues', async (t) => {
    const { members, urls, stop } = await startEtcd({ program, count: 3 });
    const client = new GrpcEtcdClient({ servers: urls });
    t.teardown(async () => {
      await client.close();
      await stop();
    });
    const before = await client.write({ guards: [], operations: [{ put: { key: '/p/a', value: bytes('1') } }] });
    const seen = record(client, '/p/', before.revision);
    await eventually('first event', () => seen.events.length === 1);
    members[0]?.kill('SIGSTOP');
    const started = performance.now();
    let revision = 0;
    while (revision === 0) {
      const current = (await client.range({ key: '/p/b' })).kvs[0];
      if (current !== undefined) revision = current.modRevision;
      else {
        const guards = [{ key: '/p/b', modRevision: 0 }];
        await client
          .write({ guards, operations: [{ put: { key: '/p/b', value: bytes('2') } }] })
          .catch((error: unknown) => t.match((error as EtcdError).kind, /unknown-outcome|unavailable/));
      }
    }
    const tookMs = performance.now() - started;
    t.comment(`failed over after ${Math.round(tookMs)} ms`);
    t.ok(tookMs < 30_000, 'the client did not wait for the paused member');
    await eventually('event after the pause', () => seen.events.length === 2);
    t.strictSame(
      seen.events.map((e) => e.kv.key),
      ['/p/a', '/p/b'],
    );
    members[0]?.kill('SIGCONT');
  });
}
