import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { entriesForNewCluster } from './force-new-cluster.ts';
import { bestSurvivor, forceNewCluster, readSurvivor, startEtcdMember, type Survivor } from './member.ts';
import { appendToOfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import { decodeConfChange } from '../../../raft/core/conf-change-codec.ts';
import { bytes, text } from '../testing/test-client.ts';
import { eventually } from '../../../testing/eventually.ts';
import { type Changed, grow, idOf, refusal, start } from '../testing/test-membership.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const none = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

function survivor(memberId: string, confState: Partial<Survivor['confState']>, last: [number, number], commit = 0) {
  const [lastIndex, lastTerm] = last;
  const full = { ...none, ...confState };
  const log = { lastIndex, lastTerm, hardState: { term: lastTerm, vote: '', commit }, confState: full };
  return { dataDir: memberId, memberId, confState: full, members: new Map(), commit, log } as unknown as Survivor;
}

const steps = (of: Survivor): string[] =>
  entriesForNewCluster(of, 9, 1n).map(({ index, term, data }) => {
    const changes = decodeConfChange(data).changes.map(({ type, id }) => `${type} ${id}`);
    return `${index}@${term} ${changes.join() || 'leave joint'}`;
  });

void t.test('entriesForNewCluster removes all members but the survivor', (t) => {
  t.strictSame(steps(survivor('a', { voters: ['a', 'b', 'c'] }, [5, 2])), ['6@9 remove b', '7@9 remove c']);
  t.strictSame(steps(survivor('a', { voters: ['a'] }, [5, 2])), [], 'no entries if it is the only member');
  t.strictSame(steps(survivor('l', { voters: ['a', 'b'], learners: ['l'] }, [5, 2])), [
    '6@9 add-voter l',
    '7@9 remove a',
    '8@9 remove b',
  ]);
  t.strictSame(steps(survivor('a', { voters: ['a', 'b'], votersOutgoing: ['a', 'c'] }, [5, 2])), [
    '6@9 leave joint',
    '7@9 remove b',
    '8@9 remove c',
  ]);
  t.throws(() => steps(survivor('x', { voters: ['a'] }, [5, 2])), /not among the members in its own log/);
  t.end();
});

void t.test('bestSurvivor: the latest term wins, then the longest log', (t) => {
  const a = survivor('a', {}, [90, 2]);
  const b = survivor('b', {}, [80, 3]);
  const c = survivor('c', {}, [81, 3]);
  t.equal(bestSurvivor([a, b, c])?.memberId, 'c');
  t.equal(bestSurvivor([]), undefined);
  t.end();
});

void t.test('after the loss of a quorum, one survivor continues alone, and others join it', async (t) => {
  const { cluster, client } = await start(t, 3);
  for (let i = 0; i < 20; i++) await client(0).call('KV/Put', { key: bytes(`k${i}`), value: bytes(`${i}`) });
  await cluster.settled();
  const leader = await cluster.leader();
  const left = (leader + 1) % 3;
  const back = (leader + 2) % 3;
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  const { dataDir } = cluster.optionsOf(left);

  const found = await readSurvivor(dataDir, silentLog);
  t.equal(found.lastRevision, 21);
  t.equal(found.commitRevision <= 21, true);
  t.equal(found.confState.voters.length, 3);
  await cp(dataDir, join(dataDir, '..', 'copy'), { recursive: true });
  t.match(await readSurvivor(join(dataDir, '..', 'copy'), silentLog), { lastRevision: 21 }, 'reading changed nothing');

  await forceNewCluster(dataDir, silentLog);
  const after = await readSurvivor(dataDir, silentLog);
  t.strictSame(after.confState.voters, [found.memberId]);
  t.equal(after.commit, after.log.lastIndex, 'all of the log counts as committed');
  await forceNewCluster(dataDir, silentLog);
  t.equal((await readSurvivor(dataDir, silentLog)).log.lastIndex, after.log.lastIndex, 'a second run appends nothing');

  const member = await cluster.startMember(left);
  t.equal(member.id, found.memberId);
  t.equal(member.clusterId, found.clusterId, 'the cluster id stays the same, as in etcd');
  await cluster.leader();
  const { kvs } = await client(left).call<RangeResponse>('KV/Range', { key: bytes('k19') });
  t.equal(text(kvs[0]?.value), '19');
  const { members } = await client(left).call<Changed>('Cluster/MemberList', { linearizable: true });
  t.strictSame(
    members.map(({ ID }) => ID),
    [idOf(cluster, left)],
  );

  await t.test('an old member that returns learns that it was removed', async (t) => {
    const old = await cluster.startMember(back);
    t.match((await old.failed).message, /permanently removed from the cluster/);
    await cluster.stopMember(back);
  });

  await t.test('new members bring the cluster back to three', async (t) => {
    await grow(cluster, client(left));
    const last = await grow(cluster, client(left));
    await eventually('the newest member accepts writes', async () => {
      return (await refusal(client(last).call('KV/Put', { key: bytes('new') }))) === 'accepted';
    });
    const described = await cluster.settled();
    t.equal(described.length, 3);
    t.equal(new Set(described.map(({ hash }) => hash)).size, 1);
  });
});

void t.test('recovery works even if the log already has uncommitted removals of the other members', async (t) => {
  const { cluster } = await start(t, 3);
  await cluster.settled();
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  const { dataDir } = cluster.optionsOf(1);
  const found = await readSurvivor(dataDir, silentLog);
  const { memberId: nodeId, clusterId } = found;
  const term = found.log.lastTerm + 1;
  const hardState = { term, vote: '', commit: found.commit };
  const removals = entriesForNewCluster(found, term, 1n);
  await appendToOfflineLog(join(dataDir, 'raft'), { nodeId, clusterId }, { entries: removals, hardState }, silentLog);
  const before = await readSurvivor(dataDir, silentLog);
  t.strictSame([before.confState.voters.length, before.commitConfState.voters.length], [1, 3]);
  await forceNewCluster(dataDir, silentLog);
  t.strictSame((await readSurvivor(dataDir, silentLog)).commitConfState.voters, [nodeId]);
  const member = await cluster.startMember(1);
  await cluster.leader();
  t.strictSame(member.status().confState.voters, [nodeId]);
});

void t.test('a member whose data differs from a peer that has removed it is not called inconsistent', async (t) => {
  const { cluster, client } = await start(t, 3);
  await cluster.settled();
  await cluster.stopMember(2);
  await cluster.leader();
  await client(0).call('KV/Put', { key: bytes('right') });
  await Promise.all([0, 1].map((i) => cluster.stopMember(i)));
  cluster.change(2, { forceNewCluster: true });
  await cluster.startMember(2);
  await cluster.leader();
  await client(2).call('KV/Put', { key: bytes('wrong') });
  await t.rejects(cluster.startMember(0), { name: 'MemberRemovedError' });
});

void t.test('--force-new-cluster makes a single-member cluster, and may stay set for the next start', async (t) => {
  const { cluster, client } = await start(t, 3);
  await client(0).call('KV/Put', { key: bytes('k'), value: bytes('1') });
  await cluster.settled();
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  const { name, dataDir, initialAdvertisePeerUrls } = cluster.optionsOf(1);
  await t.rejects(startEtcdMember({ ...cluster.optionsOf(0), dataDir, forceNewCluster: true }), /holds data of member/);
  t.equal((await readSurvivor(dataDir, silentLog)).members.size, 3, 'a refused start removes no member');
  cluster.change(1, { forceNewCluster: true, initialCluster: { [name]: initialAdvertisePeerUrls } });
  for (const _ of [1, 2]) {
    const member = await cluster.startMember(1);
    await cluster.leader();
    t.strictSame(member.status().confState.voters, [member.id]);
    t.equal((await client(1).call<RangeResponse>('KV/Range', { key: bytes('k') })).kvs.length, 1);
    await cluster.stopMember(1);
  }
});
