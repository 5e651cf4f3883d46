import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import type {
  CampaignResponse,
  LeaderKey,
  LeaderResponse,
  LockResponse,
} from '../../../wire/proto/etcd-services-types.ts';
import type { LeaseGrantResponse, RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { type Fields, addUser, answerOf, enableAuth, tokenOf } from '../testing/test-auth.ts';
import type { StartedCall } from '../client/etcd-calls.ts';
import { bytes, TestClient, text } from '../testing/test-client.ts';
import type { EtcdMemberOptions } from '../member/member.ts';
import { TestCluster } from '../testing/test-cluster.ts';

type Test = Pick<typeof t, 'teardown' | 'equal' | 'rejects' | 'match' | 'ok' | 'strictSame' | 'hasStrict'>;

async function threeMembers(
  t: Test,
  size = 3,
  more: Partial<EtcdMemberOptions> = {},
): Promise<{ cluster: TestCluster; clients: TestClient[] }> {
  const cluster = await TestCluster.start(size, more);
  const clients = Array.from({ length: size }, (_, i) => new TestClient(cluster.clientUrl(i)));
  t.teardown(async () => {
    for (const client of clients) client.close();
    await cluster.stop();
  });
  return { cluster, clients };
}

const lock = (client: TestClient, name: string, lease = 0n): StartedCall<LockResponse> =>
  client.start('/v3lockpb.Lock/Lock', { name: bytes(name), lease });
const unlock = (client: TestClient, { key }: { key: Uint8Array }): Promise<object> =>
  client.call('/v3lockpb.Lock/Unlock', { key });
const campaign = (client: TestClient, value: string, lease = 0n): StartedCall<CampaignResponse> =>
  client.start('/v3electionpb.Election/Campaign', { name: bytes('e'), value: bytes(value), lease });
const grant = async (client: TestClient, TTL: number): Promise<bigint> =>
  (await client.call<LeaseGrantResponse>('Lease/LeaseGrant', { TTL })).ID;

/** Returns the number of keys under the name: one for the holder, and one for each waiter. */
async function queueLength(client: TestClient, name: string): Promise<number> {
  const request = { key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`), countOnly: true };
  return (await client.call<RangeResponse>('KV/Range', request)).count;
}

const standing = (client: TestClient, name: string, count: number): Promise<void> =>
  eventually(`${count} in line`, async () => (await queueLength(client, name)) === count);

void t.test(
  'Lock: the oldest key holds the lock, regardless of which member got the request; Unlock passes it to the next waiter',
  async (t) => {
    const { clients: [a, b, c] } = await threeMembers(t); // prettier-ignore
    const lease = await grant(a!, 60);
    const first = await lock(a!, 'm', lease).answer;
    t.equal(text(first.key), `m/${lease.toString(16)}`, 'the key has etcd’s format');
    t.strictSame(
      (await lock(a!, 'm', lease).answer).key,
      first.key,
      'locking again with the same lease returns the same key',
    );

    const order: string[] = [];
    const second = lock(b!, 'm');
    void second.answer.then(
      () => order.push('second'),
      () => {},
    );
    await standing(a!, 'm', 2);
    const third = lock(c!, 'm');
    void third.answer.then(
      () => order.push('third'),
      () => {},
    );
    await standing(a!, 'm', 3);
    t.strictSame(order, []);
    await unlock(c!, first);
    const held = await second.answer;
    t.strictSame(order, ['second']);
    await unlock(b!, held);
    await third.answer;
    t.match(
      await unlock(c!, { key: bytes('m/nobody') }),
      { header: Object },
      'unlocking a missing key is not an error',
    );
    await t.rejects(unlock(c!, { key: bytes('') }), { code: 3, details: 'etcdserver: key is not provided' });
    await t.rejects(lock(a!, 'm', 12345n).answer, { code: 5, details: 'etcdserver: requested lease not found' });
  },
);

void t.test('Lock: a cancelled call leaves the queue, and a lost lease is reported at once', async (t) => {
  const { clients: [a, b] } = await threeMembers(t, 2); // prettier-ignore
  const holder = await lock(a!, 'm').answer;
  const waiting = lock(b!, 'm');
  await standing(a!, 'm', 2);
  waiting.cancel();
  await t.rejects(waiting.answer, { code: 1 });
  await standing(a!, 'm', 1);

  const lease = await grant(a!, 60);
  const doomed = lock(b!, 'm', lease);
  const told = t.rejects(doomed.answer, { code: 2, details: 'mutex: session is expired' });
  await standing(a!, 'm', 2);
  await a!.call('Lease/LeaseRevoke', { ID: lease });
  await told;
  await unlock(a!, holder);
});

void t.test('Lock: a waiting call survives a Raft leader change, and an expired lease frees its lock', async (t) => {
  const { cluster, clients } = await threeMembers(t);
  const leader = await cluster.leader();
  const [a, b] = clients.filter((_, i) => i !== leader);
  const lease = await grant(a!, 5); // long enough for both callers to join the queue
  await lock(a!, 'm', lease).answer;
  const waiting = lock(b!, 'm');
  await standing(a!, 'm', 2);
  await cluster.stopMember(leader);
  t.match(text((await waiting.answer).key), /^m\//);
});

void t.test('Election: campaign, leader, proclaim, observe and resign', async (t) => {
  const { clients: [a, b, c] } = await threeMembers(t); // prettier-ignore
  const ask = (): Promise<LeaderResponse> => c!.call('/v3electionpb.Election/Leader', { name: bytes('e') });
  await t.rejects(ask(), { code: 2, details: 'election: no leader' });
  const seen = c!.serverStream<LeaderResponse>('/v3electionpb.Election/Observe', { name: bytes('e') });
  const next = async (): Promise<string> => text((await seen.next()).kv?.value);

  const won = await campaign(a!, 'one').answer;
  const held = won.leader as LeaderKey;
  t.match(text(held.key), /^e\/[0-9a-f]+$/);
  t.equal(text(held.name), 'e');
  t.equal(text((await ask()).kv?.value), 'one');
  t.equal(await next(), 'one');

  const waiting = campaign(b!, 'two');
  await standing(a!, 'e', 2);
  await a!.call('/v3electionpb.Election/Proclaim', { leader: held, value: bytes('one again') });
  t.equal(await next(), 'one again');
  const again = await campaign(a!, 'same lease', held.lease).answer;
  t.equal(again.leader?.rev, held.rev, 'a new campaign with the leader’s lease keeps the leadership');
  t.equal(await next(), 'same lease');
  await a!.call('/v3electionpb.Election/Resign', { leader: held });
  const successor = (await waiting.answer).leader as LeaderKey;
  t.equal(await next(), 'two');

  await t.rejects(a!.call('/v3electionpb.Election/Proclaim', { leader: held, value: bytes('late') }), {
    code: 2,
    details: 'election: not leader',
  });
  t.match(
    await a!.call('/v3electionpb.Election/Resign', { leader: held }),
    { header: Object },
    'resigning twice does nothing',
  );
  await t.rejects(a!.call('/v3electionpb.Election/Resign', {}), {
    code: 2,
    details: '"leader" field must be provided',
  });
  t.equal(text((await ask()).kv?.value), 'two');
  await b!.call('Lease/LeaseRevoke', { ID: successor.lease });
  await t.rejects(ask(), { code: 2, details: 'election: no leader' });
  seen.cancel();
});

void t.test('Election: a cancelled call leaves the queue, and a lost lease is reported', async (t) => {
  const { clients: [a] } = await threeMembers(t, 1); // prettier-ignore
  await campaign(a!, 'leads').answer;
  const waiting = campaign(a!, 'waits');
  await standing(a!, 'e', 2);
  waiting.cancel();
  await t.rejects(waiting.answer, { code: 1 });
  await standing(a!, 'e', 1);
  const lease = await grant(a!, 60);
  const told = t.rejects(campaign(a!, 'doomed', lease).answer, { code: 2, details: 'election: session is expired' });
  await standing(a!, 'e', 2);
  await a!.call('Lease/LeaseRevoke', { ID: lease });
  await told;
});

for (const role of ['follower', 'leader']) {
  void t.test(`waiting calls leave their queues when their member, a ${role}, stops`, async (t) => {
    const { cluster, clients } = await threeMembers(t, 3, { electionMs: 2000 });
    const stops = ((await cluster.leader()) + Number(role === 'follower')) % 3;
    const stays = clients[(stops + 1) % 3]!;
    await Promise.all([lock(stays, 'm').answer, campaign(stays, 'leads').answer]);
    const refused = [lock(clients[stops]!, 'm'), campaign(clients[stops]!, 'waits')].map(({ answer }) =>
      t.rejects<unknown>(answer, { code: 14, details: 'etcdserver: server stopped' }),
    );
    await Promise.all([standing(clients[stops]!, 'm', 2), standing(clients[stops]!, 'e', 2)]);
    await cluster.stopMember(stops);
    await Promise.all(refused);
    t.strictSame([await queueLength(stays, 'm'), await queueLength(stays, 'e')], [1, 1]);
  });
}

void t.test('with authentication, locking a name needs permission to write keys under it', async (t) => {
  const { cluster, clients } = await threeMembers(t, 1);
  const client = clients[0]!;
  const root = await enableAuth(client);
  await addUser(client, 'u', 'mine/', 2, root);
  const u = await tokenOf(client, 'u', 'pw');
  const leader = { key: bytes('mine/x/1'), rev: 1, lease: 1n };
  const rows: readonly (readonly [path: string, mine: object, others: object, allowed: RegExp])[] = [
    ['/v3lockpb.Lock/Lock', { name: bytes('mine/a') }, { name: bytes('a') }, /^OK$/],
    ['/v3lockpb.Lock/Unlock', { key: bytes('mine/a/1') }, { key: bytes('a/1') }, /^OK$/],
    ['/v3electionpb.Election/Campaign', { name: bytes('mine/b') }, { name: bytes('b') }, /^OK$/],
    ['/v3electionpb.Election/Leader', { name: bytes('mine/b') }, { name: bytes('b') }, /^OK$/],
    ['/v3electionpb.Election/Observe', { name: bytes('mine/b') }, { name: bytes('b') }, /^OK$/],
    ['/v3electionpb.Election/Proclaim', { leader }, { leader: { ...leader, key: bytes('x') } }, /election: not leader/],
    ['/v3electionpb.Election/Resign', { leader }, { leader: { ...leader, key: bytes('x') } }, /^OK$/],
  ];
  const ask = (path: string, request: object, fields: Fields): Promise<string> =>
    answerOf(cluster.clientUrl(0), path, request, fields);
  for (const [path, mine, others, allowed] of rows) {
    t.match(await ask(path, mine, u), allowed, `${path} with the permission`);
    t.equal(await ask(path, others, u), 'PERMISSION_DENIED: etcdserver: permission denied', `${path} without it`);
    t.equal(await ask(path, mine, {}), 'INVALID_ARGUMENT: etcdserver: user name is empty', `${path} without a user`);
  }
});

void t.test('Election: Observe and a waiting Campaign survive a Raft leader change', async (t) => {
  const { cluster, clients } = await threeMembers(t);
  const leads = await cluster.leader();
  const [a, b] = clients.filter((_, i) => i !== leads);
  const seen = b!.serverStream<LeaderResponse>('/v3electionpb.Election/Observe', { name: bytes('e') });
  const held = (await campaign(a!, 'one').answer).leader as LeaderKey;
  t.equal(text((await seen.next()).kv?.value), 'one');
  const waiting = campaign(b!, 'two');
  await standing(a!, 'e', 2);
  await cluster.stopMember(leads);
  await cluster.leader();
  await a!.call('/v3electionpb.Election/Proclaim', { leader: held, value: bytes('still one') });
  t.equal(text((await seen.next()).kv?.value), 'still one');
  await a!.call('/v3electionpb.Election/Resign', { leader: held });
  await waiting.answer;
  t.equal(text((await seen.next()).kv?.value), 'two');
  seen.cancel();
});

void t.test('Lock and Election work with --grpc-server=grpc-js', async (t) => {
  const { clients } = await threeMembers(t, 1, { grpcServer: 'grpc-js' });
  const client = clients[0]!;
  const holder = await lock(client, 'm').answer;
  const gone = lock(client, 'm');
  await standing(client, 'm', 2);
  const next = lock(client, 'm');
  await standing(client, 'm', 3);
  gone.cancel();
  await t.rejects(gone.answer, { code: 1 });
  await standing(client, 'm', 2);
  await unlock(client, holder);
  t.match(text((await next.answer).key), /^m\//);
  const seen = client.serverStream<LeaderResponse>('/v3electionpb.Election/Observe', { name: bytes('e') });
  await campaign(client, 'one').answer;
  t.equal(text((await seen.next()).kv?.value), 'one');
  seen.cancel();
});
