import t from 'tap';
import { sleep } from '../../../base/clock.ts';
import type { RangeResponse, StatusResponse } from '../../../wire/proto/etcd-types.ts';
import { idToBigint } from '../options/member-ids.ts';
import { bytes, text } from '../testing/test-client.ts';
import { eventually } from '../../../testing/eventually.ts';
import { type Changed, start, refusal, idOf, peerUrlOf, grow, zero } from '../testing/test-membership.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test('a cluster of one grows to three, member by member, through learners', async (t) => {
  const { cluster, client } = await start(t, 1);
  await client(0).call('KV/Put', { key: bytes('a'), value: bytes('1') });

  await t.test('a learner is listed, refuses most requests, and must be running to be promoted', async (t) => {
    const place = await cluster.reserve();
    const peerURLs = [peerUrlOf(cluster, place)];
    const added = await client(0).call<Changed>('Cluster/MemberAdd', { peerURLs, isLearner: true });
    t.match(added.member, { name: '', peerURLs, clientURLs: { length: 0 }, isLearner: true });
    t.equal(added.members.length, 2);
    t.equal(
      await refusal(client(0).call('Cluster/MemberPromote', { ID: added.member.ID })),
      '9 etcdserver: can only promote a learner member which is in sync with leader',
    );
    const other = { peerURLs: ['http://127.0.0.1:1'], isLearner: true };
    t.equal(
      await refusal(client(0).call('Cluster/MemberAdd', other)),
      '9 etcdserver: too many learner members in cluster',
    );
    const member = await cluster.startMember(place);
    t.equal(idToBigint(member.id), added.member.ID, 'it takes the ID that MemberAdd assigned');
    t.equal(member.clusterId, cluster.members[0]!.clusterId);
    await eventually('it has caught up', () => member.describe().revision === 2);
    const learner = client(place);
    t.equal(
      await refusal(learner.call('KV/Range', { key: bytes('a') })),
      '9 etcdserver: rpc not supported for learner',
    );
    const { kvs } = await learner.call<RangeResponse>('KV/Range', { key: bytes('a'), serializable: true });
    t.equal(text(kvs[0]?.value), '1');
    t.equal((await learner.call<StatusResponse>('Maintenance/Status', {})).isLearner, true);
    for (const method of ['KV/Put', 'Cluster/MemberList', 'Lease/LeaseGrant']) {
      t.match(
        await refusal(learner.call(method, { key: bytes('a'), TTL: 9 })),
        /rpc not supported for learner/,
        method,
      );
    }
    const watch = learner.watch();
    watch.send({ createRequest: { key: bytes('a') } });
    await t.rejects(watch.next(), /rpc not supported for learner/);
    await client(0).call('Cluster/MemberPromote', { ID: added.member.ID });
    await eventually('it sees itself as a voter', () => member.status().confState.voters.includes(member.id));
    t.equal(await refusal(learner.call('KV/Put', { key: bytes('b'), value: bytes('2') })), 'accepted');
  });

  await t.test('a third member can be added through a follower', async (t) => {
    const leader = await cluster.leader();
    const place = await grow(cluster, client(1 - leader));
    const described = await cluster.settled();
    t.equal(described.length, 3);
    t.equal(new Set(described.map(({ hash }) => hash)).size, 1);
    t.strictSame(new Set(described.flatMap(({ members }) => members.map(({ learner }) => learner))), new Set([false]));
    t.equal(cluster.members[place]!.status().confState.voters.length, 3);
  });

  await t.test('restarted members read the membership from their data, not from their flags', async (t) => {
    const places = [0, 1, 2];
    await Promise.all(places.map((i) => cluster.stopMember(i)));
    await Promise.all(places.map((i) => cluster.startMember(i)));
    await cluster.leader();
    t.equal((await client(2).call<RangeResponse>('KV/Range', { key: zero, rangeEnd: zero })).kvs.length, 2);
    t.equal((await cluster.settled()).length, 3);
  });
});

void t.test('invalid changes are refused with etcd’s codes and messages', async (t) => {
  const { cluster, client } = await start(t, 3);
  const asked = client(0);
  const cases: readonly [string, string, object, string][] = [
    ['no URL', 'Add', { peerURLs: [] }, '3 etcdserver: given member URLs are invalid'],
    ['no port', 'Add', { peerURLs: ['http://127.0.0.1'] }, '3 etcdserver: given member URLs are invalid'],
    ['a path', 'Add', { peerURLs: ['http://127.0.0.1:1/x'] }, '3 etcdserver: given member URLs are invalid'],
    ['another scheme', 'Add', { peerURLs: ['ftp://127.0.0.1:1'] }, '3 etcdserver: given member URLs are invalid'],
    ['another member’s URL', 'Add', { peerURLs: [peerUrlOf(cluster, 1)] }, '9 etcdserver: Peer URLs already exists'],
    ['removal of an unknown member', 'Remove', { ID: 7n }, '5 etcdserver: member not found'],
    ['promotion of an unknown member', 'Promote', { ID: 7n }, '5 etcdserver: member not found'],
    ['promotion of a voter', 'Promote', { ID: idOf(cluster, 1) }, '9 etcdserver: can only promote a learner member'],
    [
      'new URLs for an unknown member',
      'Update',
      { ID: 7n, peerURLs: ['http://h:1'] },
      '5 etcdserver: member not found',
    ],
    [
      'an update to another member’s URLs',
      'Update',
      { ID: idOf(cluster, 0), peerURLs: [peerUrlOf(cluster, 1)] },
      '9 etcdserver: Peer URLs already exists',
    ],
  ];
  for (const [name, method, request, expected] of cases) {
    t.equal(await refusal(asked.call(`Cluster/Member${method}`, request)), expected, name);
  }
  t.equal((await asked.call<Changed>('Cluster/MemberList', {})).members.length, 3, 'nothing changed');
});

void t.test('with one of three members down, strictReconfigCheck allows only that member’s removal', async (t) => {
  const { cluster, client } = await start(t, 3, { healthyAfterMs: 300 });
  const down = ((await cluster.leader()) + 1) % 3;
  const [a = 0, b = 0] = [0, 1, 2].filter((i) => i !== down);
  const dead = idOf(cluster, down);
  await cluster.stopMember(down);
  await sleep(300);
  t.equal(
    await refusal(client(a).call('Cluster/MemberAdd', { peerURLs: ['http://127.0.0.1:1'], isLearner: true })),
    '14 etcdserver: unhealthy cluster',
  );
  t.equal(
    await refusal(client(a).call('Cluster/MemberRemove', { ID: idOf(cluster, b) })),
    '14 etcdserver: unhealthy cluster',
  );
  t.equal(
    await refusal(client(a).call('Cluster/MemberRemove', { ID: dead })),
    'accepted',
    'the dead member can be removed',
  );
});

void t.test('two simultaneous changes through different members both succeed', async (t) => {
  const { cluster, client } = await start(t, 3);
  const urls = ['http://127.0.0.1:1', 'http://127.0.0.1:2'];
  // the added voter never starts; the three running members are still a majority of four
  const add = (i: number): Promise<string> =>
    refusal(client(i).call('Cluster/MemberAdd', { peerURLs: [urls[i - 1]], isLearner: false }));
  const answers = await Promise.all([
    add(1),
    refusal(
      client(0).call('Cluster/MemberUpdate', { ID: idOf(cluster, 0), peerURLs: [peerUrlOf(cluster, 0), urls[1]] }),
    ),
  ]);
  t.strictSame(answers, ['accepted', 'accepted']);
  const same = await Promise.all([1, 2].map((i) => refusal(client(i).call('Cluster/MemberRemove', { ID: 9n }))));
  t.strictSame(same, Array(2).fill('5 etcdserver: member not found'));
  const { members } = await client(2).call<Changed>('Cluster/MemberList', { linearizable: true });
  t.equal(members.length, 4);
  const [added] = members.filter(({ name }) => name === '');
  const twice = await Promise.all(
    [0, 1].map((i) => refusal(client(i).call('Cluster/MemberRemove', { ID: added!.ID }))),
  );
  t.strictSame(
    twice.sort(),
    ['5 etcdserver: member not found', 'accepted'],
    'only one of two identical removals succeeds',
  );
});

void t.test('a membership change is applied exactly once if the leader stops during it', async (t) => {
  const { cluster, client } = await start(t, 3, { strictReconfigCheck: false });
  const leader = await cluster.leader();
  const [a = 0, b = 0] = [0, 1, 2].filter((i) => i !== leader);
  const changing = Promise.all([
    refusal(client(a).call('Cluster/MemberAdd', { peerURLs: ['http://127.0.0.1:1'], isLearner: true })),
    cluster.stopMember(leader),
  ]);
  t.equal((await changing)[0], 'accepted');
  await cluster.leader();
  const { members } = await client(b).call<Changed>('Cluster/MemberList', { linearizable: true });
  t.equal(members.filter(({ isLearner }) => isLearner).length, 1);
  t.equal(
    await refusal(client(b).call('Cluster/MemberPromote', { ID: members.find((m) => m.isLearner)!.ID })),
    '9 etcdserver: can only promote a learner member which is in sync with leader',
  );
});

void t.test('a learner can be promoted during or after a change of the leader', async (t) => {
  const { cluster, client } = await start(t, 3);
  const place = await cluster.reserve();
  const { member } = await client(0).call<Changed>('Cluster/MemberAdd', {
    peerURLs: [peerUrlOf(cluster, place)],
    isLearner: true,
  });
  const learner = await cluster.startMember(place);
  await client(0).call('KV/Put', { key: bytes('k'), value: bytes('1') });
  await eventually('it has caught up', () => learner.describe().revision === 2);
  const leader = await cluster.leader();
  const asked = client((leader + 1) % 3);
  const [answer] = await Promise.all([
    refusal(asked.call('Cluster/MemberPromote', { ID: member.ID })),
    cluster.members[leader]!.transferLeadership(),
  ]);
  // the new leader refuses the promotion if it has not heard from the learner yet
  if (answer !== 'accepted') t.match(answer, /in sync with leader/);
  await eventually('it is promoted', async () => {
    const again = await refusal(asked.call('Cluster/MemberPromote', { ID: member.ID }));
    return again === 'accepted' || again === '9 etcdserver: can only promote a learner member';
  });
  await eventually('all members see the promotion', () =>
    cluster.running.every((one) => {
      const { voters, learners } = one.status().confState;
      return voters.length === 4 && learners.length === 0;
    }),
  );
});

void t.test(
  'MemberAdd is refused at once if too few members have started, even when the cluster has no quorum',
  async (t) => {
    const { client } = await start(t, 1);
    const add = (port: number) => client(0).call('Cluster/MemberAdd', { peerURLs: [`http://127.0.0.1:${port}`] });
    t.equal(await refusal(add(1)), 'accepted', 'a cluster of one grows');
    t.equal(await refusal(add(2)), '9 etcdserver: re-configuration failed due to not enough started members');
  },
);
