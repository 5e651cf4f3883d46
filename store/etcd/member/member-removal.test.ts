import t from 'tap';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { idToBigint } from '../options/member-ids.ts';
import { bytes, text } from '../testing/test-client.ts';
import { eventually } from '../../../testing/eventually.ts';
import { start, refusal, idOf, peerUrlOf, grow, zero } from '../testing/test-membership.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test('a dead member is replaced while clients write to the others, and no write fails', async (t) => {
  const { cluster, client } = await start(t, 3);
  const dead = await cluster.leader();
  const survivors = [0, 1, 2].filter((i) => i !== dead);
  const longest = { ms: 0 };
  const errors: string[] = [];
  const written: string[] = [];
  const writing = { on: true };
  t.teardown(() => (writing.on = false));
  const writers = survivors.map(async (i) => {
    for (let n = 0; writing.on; n++) {
      const startedMs = performance.now();
      const key = `w${i}-${n}`;
      try {
        await client(i).call('KV/Put', { key: bytes(key), value: bytes(key) });
        written.push(key);
      } catch (error) {
        errors.push((error as Error).message);
      }
      longest.ms = Math.max(longest.ms, performance.now() - startedMs);
    }
  });
  const id = idOf(cluster, dead);
  await cluster.stopMember(dead);
  await cluster.wipe(dead);
  const asked = client(survivors[0]!);
  await asked.call('Cluster/MemberRemove', { ID: id });
  const place = await grow(cluster, asked);
  await eventually('the new member accepts writes', async () => {
    return (await refusal(client(place).call('KV/Put', { key: bytes('new'), value: bytes('1') }))) === 'accepted';
  });
  writing.on = false;
  await Promise.all(writers);
  t.strictSame(errors, []);
  t.comment(`${written.length} writes, the longest took ${Math.round(longest.ms)} ms`);
  const { kvs } = await client(place).call<RangeResponse>('KV/Range', { key: zero, rangeEnd: zero, keysOnly: true });
  const found = new Set(kvs.map(({ key }) => text(key)));
  t.strictSame(
    written.filter((key) => !found.has(key)),
    [],
    'nothing that was acknowledged is missing',
  );
  const described = await cluster.settled();
  t.equal(new Set(described.map(({ hash }) => hash)).size, 1);

  await t.test('a removed member with a wiped disk cannot rejoin', async (t) => {
    await t.rejects(cluster.startMember(dead), /has already been bootstrapped.*add a new one in its place/);
    await cluster.connected();
    await asked.call('Cluster/MemberAdd', { peerURLs: [peerUrlOf(cluster, dead)], isLearner: true });
    await t.rejects(cluster.startMember(dead), /start it with --initial-cluster-state existing/);
  });
});

void t.test('a removed member stops with a reason, and does not start again', async (t) => {
  const { cluster, client } = await start(t, 3);
  const leader = await cluster.leader();

  await t.test('a running follower stops after its removal, and cannot restart', async (t) => {
    const gone = (leader + 1) % 3;
    const member = cluster.members[gone]!;
    await client(leader).call('Cluster/MemberRemove', { ID: idToBigint(member.id) });
    t.match((await member.failed).message, /the member has been permanently removed from the cluster/);
    await cluster.stopMember(gone);
    await t.rejects(cluster.startMember(gone), /the member has been permanently removed from the cluster/);
  });

  await t.test('a leader that removes itself answers the request and transfers leadership', async (t) => {
    const stays = (leader + 2) % 3;
    const member = cluster.members[leader]!;
    t.equal(await refusal(client(leader).call('Cluster/MemberRemove', { ID: idToBigint(member.id) })), 'accepted');
    const put = { key: bytes('k'), value: bytes('1') };
    t.equal(await refusal(client(stays).call('KV/Put', put)), 'accepted');
    t.match((await member.failed).message, /permanently removed/);
    await cluster.stopMember(leader);
    t.strictSame(cluster.members[stays]!.status().confState.voters, [cluster.members[stays]!.id]);
    t.match(
      await refusal(client(stays).call('Cluster/MemberRemove', { ID: idOf(cluster, stays) })),
      '9 etcdserver: re-configuration failed due to not enough started members',
    );
  });
});

void t.test('each removed leader hands over, whichever member applies the removal first', async (t) => {
  const { cluster, client } = await start(t, 5, { electionMs: 2000 });
  for (let removals = 0; removals < 3; removals++) {
    const leader = await cluster.leader();
    const stays = cluster.members.find((member, i) => member !== undefined && i !== leader)!;
    const removal = { ID: idOf(cluster, leader) };
    const removed = cluster.members[leader]!.id;
    await eventually(
      'the leader is removed',
      async () => (await refusal(client(leader).call('Cluster/MemberRemove', removal))) === 'accepted',
    );
    await eventually('another member leads', () => !['', removed].includes(stays.status().leader));
    const next = cluster.running.find(({ id }) => id === stays.status().leader)!;
    t.match(next.describe().lastLeaderChange, { reason: /^leadership transfer/ });
    await cluster.stopMember(leader);
  }
});

void t.test('a member that was removed while down learns of its removal from its peers', async (t) => {
  const { cluster, client } = await start(t, 3);
  const leader = await cluster.leader();
  const gone = (leader + 1) % 3;
  const id = idOf(cluster, gone);
  await cluster.stopMember(gone);
  await client(leader).call('Cluster/MemberRemove', { ID: id });
  const member = await cluster.startMember(gone);
  t.match((await member.failed).message, /permanently removed/);
  await cluster.stopMember(gone);
  await t.rejects(cluster.startMember(gone), /permanently removed/, 'a removed member refuses to restart');
  t.equal(await cluster.leader(), leader, 'the leader is unchanged');
});

void t.test('a member moves to another peer URL', async (t) => {
  const { cluster, client } = await start(t, 3);
  const moves = ((await cluster.leader()) + 1) % 3;
  const other = (moves + 1) % 3;
  const spare = await cluster.reserve();
  const peerURLs = [peerUrlOf(cluster, spare)];
  await client(other).call('Cluster/MemberUpdate', { ID: idOf(cluster, moves), peerURLs });
  await cluster.stopMember(moves);
  await client(other).call('KV/Put', { key: bytes('k'), value: bytes('1') });
  const { initialCluster, name } = cluster.optionsOf(moves);
  cluster.change(moves, {
    listenPeerUrls: peerURLs,
    initialAdvertisePeerUrls: peerURLs,
    initialCluster: { ...initialCluster, [name]: peerURLs },
    initialClusterState: 'existing',
  });
  await cluster.startMember(moves);
  const described = await cluster.settled();
  t.equal(described.length, 3);
  t.ok(described.every(({ members }) => members.some(({ peerUrls }) => peerUrls.join() === peerURLs.join())));
});

void t.test('a new member is refused if its flags do not describe the cluster', async (t) => {
  const { cluster, client } = await start(t, 1);
  const stranger = await cluster.reserve();
  await t.rejects(
    cluster.startMember(stranger),
    /cannot fetch cluster info.*member count is unequal: --initial-cluster has 2, the cluster has 1\. Run `etcdctl member add`/,
  );
  await client(0).call('Cluster/MemberAdd', { peerURLs: ['http://127.0.0.1:1'], isLearner: true });
  await t.rejects(cluster.startMember(stranger), /cannot fetch cluster info.*--initial-cluster has no member with/);
  cluster.change(stranger, { initialCluster: { [cluster.optionsOf(stranger).name]: [peerUrlOf(cluster, stranger)] } });
  await t.rejects(cluster.startMember(stranger), /could not retrieve cluster information from the given URLs/);
});

void t.test('a member without its data cannot join again', async (t) => {
  const { cluster, client } = await start(t, 1);
  const place = await grow(cluster, client(0));
  await eventually('the new member has published its client URLs', () =>
    cluster.members[0]!.describe().members.every(({ clientUrls }) => clientUrls.length > 0),
  );
  await cluster.stopMember(place);
  await cluster.wipe(place);
  await t.rejects(cluster.startMember(place), /has already been bootstrapped/);
});
