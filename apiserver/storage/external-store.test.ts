/** Tests external stores that are behind a slow link, refuse calls, are restored from a backup, or are not etcd. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { startEtcdMember } from '../../store/etcd/member/member.ts';
import { systemMemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { reserveOptions } from '../../store/etcd/testing/test-cluster.ts';
import { grpcCode, GrpcError } from '../../wire/grpc/server.ts';
import { startTestServer } from '../../testing/api-server.ts';
import type { EtcdClient, EtcdError } from './etcd-client.ts';
import type { EtcdTransport } from './etcd-transport.ts';
import { progressIsOrderedIn } from './etcd-version.ts';
import { GrpcEtcdClient, type GrpcEtcdClientOptions } from './grpc-etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { PageReader } from './page-reader.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

async function startStore(t: Test): Promise<string> {
  const { options, remove } = await reserveOptions(1);
  const member = await startEtcdMember(options[0]!, systemMemberPlatform);
  t.teardown(() => member.stop().then(remove));
  return options[0]!.listenClientUrls[0]!;
}

function clientOf(t: Test, options: GrpcEtcdClientOptions): GrpcEtcdClient {
  const client = new GrpcEtcdClient(options);
  t.teardown(() => client.close());
  return client;
}

/** Starts a TCP proxy to a store. `moveTo` breaks its connections, and redirects new ones to another store. */
async function startLink(t: Test, first: string, bytesPerMs = Infinity) {
  let target = first;
  const open = new Set<Socket>();
  const carry = async (from: Socket, to: Socket): Promise<void> => {
    open.add(from);
    for await (const chunk of from as AsyncIterable<Buffer>) {
      if (chunk.length > bytesPerMs) await sleep(chunk.length / bytesPerMs);
      to.write(chunk);
    }
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(new URL(target).port), host: '127.0.0.1', noDelay: true });
    const end = (): void => [near, far].forEach((socket) => socket.destroy());
    Promise.race([carry(near, far), carry(far, near)]).then(end, end);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const moveTo = (url: string): void => {
    target = url;
    for (const socket of open) socket.destroy();
  };
  t.teardown(() => {
    server.close();
    moveTo(first);
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, moveTo };
}

const put = (client: EtcdClient, key: string, bytes = 1) =>
  client.write({ guards: [], operations: [{ put: { key, value: Buffer.alloc(bytes, key) } }] });

void t.test('transfers on a slow link may take longer than the timeout of a call', async (t) => {
  const url = await startStore(t);
  const links = [await startLink(t, url, 300), await startLink(t, url, 300)];
  const client = clientOf(t, { servers: links.map((link) => link.url) });
  t.ok((await put(client, '/a/1', 1_200_000)).succeeded);
  const [page, small] = await Promise.all([client.range({ key: '/a/', rangeEnd: '/a0' }), client.range({ key: '/b' })]);
  t.strictSame([page.kvs[0]?.value.length, small.count], [1_200_000, 0]);
});

void t.test('PageReader fits its pages to the size of the values', async (t) => {
  const client = new MemoryEtcd().client();
  for (let i = 1_000; i < 1_100; i++) await put(client, `/large/${i}`, 512 * 1024);
  for (let i = 1_000; i < 4_000; i++) await put(client, `/small/${i}`);
  const lengths = async (name: string): Promise<number[]> => {
    const reader = new PageReader(client);
    const found: number[] = [];
    for (let key = `/${name}/`; ;) {
      const { kvs, more } = await reader.read({ key, rangeEnd: `/${name}0` });
      found.push(kvs.length);
      if (!more) return found;
      key = `${kvs.at(-1)?.key}\0`;
    }
  };
  t.strictSame(await lengths('large'), [64, 16, 16, 4]);
  t.strictSame(await lengths('small'), [64, 512, 2_000, 424]);
});

void t.test('watch progress requests are used only with the etcd releases that Kubernetes trusts', async (t) => {
  const versions = ['', '3.3.27', '3.4.25', '3.4.30', '3.4.31', '3.5.8', '3.5.12', '3.5.13', '3.6.0', '4.0.0'];
  t.strictSame(versions.filter(progressIsOrderedIn), ['3.4.31', '3.5.13', '3.6.0', '4.0.0']);
});

function refusing(code: number, message: string): () => EtcdTransport {
  return () => ({
    unary: () => Promise.reject(new GrpcError(code as GrpcError['code'], message)),
    stream: () => t.fail('unexpected watch') as never,
    close: () => {},
  });
}

void t.test('a member that denies the status call counts as alive', async (t) => {
  const ownMember = refusing(grpcCode.permissionDenied, 'etcdserver: permission denied');
  const client = clientOf(t, { servers: ['http://own'], ownMember });
  t.not((await client.status()).leader, '0');
  t.equal(await client.progressIsOrdered(), true);
  await t.rejects(client.compact(1), { kind: 'denied', message: /permission denied/ });
});

void t.test('kine is refused with an error that names it', async (t) => {
  const ownMember = refusing(grpcCode.invalidArgument, 'etcdserver: unsupported operations in txn request');
  const client = clientOf(t, { servers: ['http://own'], ownMember });
  t.equal(await client.isKine(), true);
  await t.rejects(put(client, '/a'), { kind: 'unusable', message: /^the store is kine/ });
  t.equal(await clientOf(t, { servers: [await startStore(t)] }).isKine(), false);
});

void t.test('a client detects that the store lost writes, even if the revision has caught up', async (t) => {
  const url = await startStore(t);
  const restored = await startStore(t);
  const other = clientOf(t, { servers: [restored] });
  for (let i = 0; i < 10; i++) await put(other, '/a/other');
  const link = await startLink(t, url);
  const client = clientOf(t, { servers: [link.url], checksHistory: true });
  const ends: EtcdError[] = [];
  let seen = 0;
  client.watch('/a/', 1, {
    events: (_, upTo) => (seen = upTo),
    progress: () => {},
    closed: (error) => ends.push(error),
  });
  await put(client, '/a/1');
  link.moveTo(url);
  const { revision } = await put(clientOf(t, { servers: [url] }), '/a/2');
  await eventually('the watch continues after a mere reconnect', () => seen === revision);
  await sleep(500);
  t.equal((await client.range({ key: '/a/2' })).count, 1);
  link.moveTo(restored);
  await eventually('the watch ends', () => ends.length > 0);
  t.match(ends[0]?.message, /^the store went back in time: it lost writes up to revision 3\./);
  await t.rejects(client.range({ key: '/a/1' }), { kind: 'unusable', message: /back in time/ });
});

void t.test('a server refuses all requests once its store has gone back in time', async (t) => {
  const link = await startLink(t, await startStore(t));
  const said: string[] = [];
  const log = { ...silentLog, error: (_: object, message: string) => void said.push(message) };
  const server = await startTestServer({ etcdServers: [link.url], log });
  t.teardown(() => server.stop());
  const { admin } = server;
  link.moveTo(await startStore(t));
  t.equal((await admin.request('GET', '/api/v1/namespaces')).status, 503, 'no list comes from the stale cache');
  await eventually('the log says why', () => said.some((message) => message.includes('went back in time')));
  t.match((await admin.request('GET', '/api/v1/namespaces?resourceVersion=0')).json, {
    code: 503,
    message: /back in time/,
  });
  t.equal((await admin.request('GET', '/readyz')).status, 500);
});
