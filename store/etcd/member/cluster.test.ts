import t from 'tap';
import type { LeaseGrantResponse, LeaseTimeToLiveResponse, RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { bytes, TestClient, text } from '../testing/test-client.ts';
import { TestCluster } from '../testing/test-cluster.ts';
import { eventually } from '../../../testing/eventually.ts';

const zero = new Uint8Array(1);

async function three(t: { teardown(action: () => unknown): void }) {
  const cluster = await TestCluster.start(3);
  const clients = [0, 1, 2].map((i) => new TestClient(cluster.clientUrl(i)));
  t.teardown(async () => {
    for (const client of clients) client.close();
    await cluster.stop();
  });
  return { cluster, clients };
}

async function everything(client: TestClient): Promise<Map<string, string>> {
  const { kvs } = await client.call<RangeResponse>('KV/Range', { key: zero, rangeEnd: zero });
  return new Map(kvs.map((kv) => [text(kv.key), text(kv.value)]));
}

void t.test('each of three members accepts writes, and reads see the latest write', async (t) => {
  const { cluster, clients } = await three(t);
  for (let i = 0; i < 30; i++) {
    await clients[i % 3]!.call('KV/Put', { key: bytes('k'), value: bytes(String(i)) });
    const { kvs } = await clients[(i + 1) % 3]!.call<RangeResponse>('KV/Range', { key: bytes('k') });
    if (text(kvs[0]?.value) !== String(i)) t.fail(`read ${text(kvs[0]?.value)} after ${i}`);
  }
  await eventually('all client URLs are known', () =>
    cluster.running.every((member) => member.describe().members.every((m) => m.clientUrls.length === 1)),
  );
  const described = await cluster.settled();
  t.equal(new Set(described.map((d) => d.hash)).size, 1);
  t.equal(new Set(described.map((d) => d.clusterId)).size, 1);
});

void t.test('stopping the leader neither loses nor duplicates writes', async (t) => {
  const { cluster, clients } = await three(t);
  const leader = await cluster.leader();
  const acknowledged: string[] = [];
  let failures = 0;
  const writing = { on: true };
  const writers = [0, 1, 2]
    .filter((i) => i !== leader)
    .map(async (i) => {
      for (let n = 0; writing.on; n++) {
        const key = `w${i}-${n}`;
        try {
          await clients[i]!.call('KV/Put', { key: bytes(key), value: bytes(key) });
          acknowledged.push(key);
        } catch {
          failures++;
        }
      }
    });
  await new Promise((resolve) => setTimeout(resolve, 200));
  await cluster.stopMember(leader);
  await cluster.leader();
  await new Promise((resolve) => setTimeout(resolve, 300));
  await cluster.startMember(leader);
  await new Promise((resolve) => setTimeout(resolve, 200));
  writing.on = false;
  await Promise.all(writers);
  t.equal(failures, 0, 'clients of the followers see a delay, but no error');
  const found = await everything(clients[leader]!);
  for (const key of acknowledged) if (!found.has(key)) t.fail(`${key} is lost`);
  const described = await cluster.settled();
  t.equal(new Set(described.map((d) => d.hash)).size, 1);
  t.equal(described[0]!.revision, found.size + 1, `each write made one revision (${acknowledged.length} writes)`);
});

void t.test('a restart of all members loses nothing', async (t) => {
  const { cluster, clients } = await three(t);
  await Promise.all(Array.from({ length: 100 }, (_, i) => clients[i % 3]!.call('KV/Put', { key: bytes(`k${i}`) })));
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  await Promise.all([0, 1, 2].map((i) => cluster.startMember(i)));
  await cluster.leader();
  t.equal((await everything(clients[0]!)).size, 100);
});

void t.test('leader and followers can renew a lease and report its remaining TTL', async (t) => {
  const { cluster, clients } = await three(t);
  const leader = await cluster.leader();
  const follower = (leader + 1) % 3;
  const other = (leader + 2) % 3;
  const grant = async (): Promise<bigint> =>
    (await clients[0]!.call<LeaseGrantResponse>('Lease/LeaseGrant', { TTL: 100 })).ID;
  const left = async (ID: bigint): Promise<number> =>
    (await clients[other]!.call<LeaseTimeToLiveResponse>('Lease/LeaseTimeToLive', { ID })).TTL;
  const leases = [await grant(), await grant()] as const;
  // let the TTL drop by several seconds first, so that even a delayed query sees a higher TTL after the renewal
  await eventually('part of the TTL has elapsed', async () => (await left(leases[1])) < 95);
  for (const [ID, keeper] of [
    [leases[0], leader],
    [leases[1], follower],
  ] as const) {
    t.match(await clients[keeper]!.keepAlive(ID), { ID, TTL: 100 });
    t.ok((await left(ID)) >= 95, `kept alive by ${keeper === leader ? 'the leader' : 'a follower'}`);
  }
  const [ID] = leases;
  await clients[follower]!.call('Lease/LeaseRevoke', { ID });
  for (const client of clients)
    t.match(await client.keepAlive(ID), { ID, TTL: 0 }, 'a revoked lease cannot be renewed');
  t.equal(await left(ID), -1);
});

void t.test('losing the leader ends only the streams that require a leader', async (t) => {
  const { cluster, clients } = await three(t);
  const survivor = ((await cluster.leader()) + 1) % 3;
  const needing = clients[survivor]!.watch({ hasleader: 'true' });
  const patient = clients[survivor]!.watch();
  for (const watch of [needing, patient]) {
    watch.send({ createRequest: { key: bytes('k') } });
    t.match(await watch.next(), { created: true });
  }
  const keepAlive = () => clients[survivor]!.keepAliveStream(1n, { hasleader: 'true' });
  const renewing = keepAlive();
  await renewing.next();
  for (const i of [0, 1, 2]) if (i !== survivor) await cluster.stopMember(i);
  await t.rejects(needing.next(), { code: 14, details: 'etcdserver: no leader' });
  await t.rejects(keepAlive().next(), { code: 14, details: 'etcdserver: no leader' });
  await t.rejects(renewing.next(), { code: 14, details: 'etcdserver: no leader' });
  const late = clients[survivor]!.watch({ hasleader: 'true' });
  await t.rejects(late.next(), { code: 14, details: 'etcdserver: no leader' });
  for (const i of [0, 1, 2]) if (i !== survivor) await cluster.startMember(i);
  await cluster.leader();
  await clients[survivor]!.call('KV/Put', { key: bytes('k'), value: bytes('v') });
  t.match(await patient.next(), { events: [{ kv: { key: bytes('k') } }] });
  patient.cancel();
});
