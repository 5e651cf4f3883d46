import t from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { startGroup, toyId } from './testing/toy-group.ts';

void t.test('three members elect a leader, and both leader and follower accept writes', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  await group.write(leader, 'through the leader');
  await group.write(group.follower(), 'through a follower');
  await group.agreeOn('through a follower');
  t.strictSame(leader.stateMachine.values, ['through the leader', 'through a follower']);
  const status = leader.member.status();
  t.ok(status.lastLeaderChange?.reason, `last leader change: ${status.lastLeaderChange?.reason}`);
  t.ok(status.fsyncMaxMs > 0);
});

void t.test('a group of five works with two members down', async (t) => {
  const group = await startGroup(t, 5);
  await group.write(await group.leader(), 'five');
  for (const id of [(await group.leader()).id, group.follower().id]) await group.crash(id);
  await group.write(await group.leader(), 'three');
  await group.agreeOn('three');
  t.strictSame(group.follower().stateMachine.values, ['five', 'three']);
});

void t.test('a single member leads at once, even after a restart', async (t) => {
  const group = await startGroup(t, 1);
  const only = await group.leader();
  for (let i = 0; i < 20; i++) await group.write(only, `value ${i}`);
  only.stateMachine.flush();
  await group.write(only, 'not flushed');
  await group.crash(only.id);
  const again = await group.open(only.id);
  await group.leader();
  await eventually('replay', () => again.stateMachine.values.includes('not flushed') || undefined);
  t.equal(again.stateMachine.values.length, 21, 'each value is applied once');
});

void t.test('repeated kills of the leader lose no acknowledged write', async (t) => {
  const group = await startGroup(t, 3);
  const acknowledged: string[] = [];
  for (let round = 0; round < 5; round++) {
    const leader = await group.leader();
    for (let i = 0; i < 5; i++) {
      await group.write(leader, `${round}/${i}`);
      acknowledged.push(`${round}/${i}`);
    }
    if (round % 2 === 0) leader.stateMachine.flush();
    const killedAt = systemClock.monotonicMs();
    await group.crash(leader.id);
    const next = await group.leader();
    await group.write(next, `after ${round}`);
    const outageMs = Math.round(systemClock.monotonicMs() - killedAt);
    const { reason } = next.member.status().lastLeaderChange!;
    t.comment(`outage ${outageMs} ms; ${reason}`);
    await group.open(leader.id);
  }
  await group.agreeOn('after 4');
  for (const { stateMachine } of group.live.values()) {
    t.strictSame(
      stateMachine.values.filter((value) => !value.startsWith('after')),
      acknowledged,
    );
  }
});

void t.test('killing all members loses no acknowledged write', async (t) => {
  const group = await startGroup(t, 3);
  await group.write(await group.leader(), 'before');
  const ids = [...group.live.keys()];
  await Promise.all(ids.map((id) => group.crash(id)));
  await Promise.all(ids.map((id) => group.open(id)));
  await group.write(await group.leader(), 'after');
  await group.agreeOn('after');
  for (const { stateMachine } of group.live.values()) t.strictSame(stateMachine.values, ['before', 'after']);
});

void t.test('a follower that lags too far gets a snapshot, and needs no second one after a crash', async (t) => {
  const group = await startGroup(t, 3, { snapshotCount: 50, catchUpEntries: 10 });
  await group.write(await group.leader(), 'first');
  await group.agreeOn('first');
  const { id } = group.follower();
  await group.crash(id);
  const leader = await group.leader();
  for (let i = 0; i < 200; i++) {
    await group.write(leader, `value ${i}`);
    if (i % 20 === 0)
      for (const { stateMachine, member } of group.live.values()) member.stateDurable(stateMachine.flush());
  }
  t.ok(leader.member.status().snapshotIndex > 50, 'the leader has compacted its log');
  let late = await group.open(id);
  await group.agreeOn('value 199');
  t.equal(late.stateMachine.restores, 1);
  await group.write(late, 'more');
  await group.crash(id);
  late = await group.open(id);
  await group.agreeOn('more');
  t.equal(late.stateMachine.restores, 0, 'the restart needed no snapshot');
  t.equal(new Set(late.stateMachine.values).size, late.stateMachine.values.length, 'each value once');
});

void t.test('after readBarrier, even a follower has applied all earlier writes', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  for (let i = 0; i < 10; i++) {
    await group.write(leader, `value ${i}`);
    const follower = group.follower();
    const indexes = await Promise.all([follower.member.readBarrier(), follower.member.readBarrier()]);
    t.ok(follower.stateMachine.values.includes(`value ${i}`), 'the follower has applied the write');
    t.equal(indexes[0], indexes[1], 'concurrent reads share one ReadIndex round');
  }
});

void t.test('an isolated leader serves no reads and commits no writes', async (t) => {
  const group = await startGroup(t, 3);
  const old = await group.leader();
  await group.write(old, 'common');
  group.drop = (from, to) => from === old.id || to === old.id;
  const stale = old.member.readBarrier(1000);
  await t.rejects(stale, { name: 'RaftUnavailableError' });
  const next = await eventually('another leader', () =>
    [...group.live.values()].find(({ id, member }) => id !== old.id && member.status().role === 'leader'),
  );
  await group.write(next, 'without the old leader');
  await eventually('the old leader steps down', () => old.member.status().role !== 'leader' || undefined);
  t.throws(() => old.member.propose(Buffer.from('lost')), { message: /no leader/ });
  group.drop = undefined;
  await group.agreeOn('without the old leader');
});

void t.test('transferLeadership makes the chosen follower the leader', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  const to = group.follower();
  await group.write(leader, 'before');
  await group.agreeOn('before');
  const started = systemClock.monotonicMs();
  await leader.member.transferLeadership(to.id, 30_000);
  t.comment(`transfer took ${Math.round(systemClock.monotonicMs() - started)} ms`);
  await group.write(to, 'on');
  await group.agreeOn('on');
  t.match(to.member.status().lastLeaderChange?.reason, /./);
});

void t.test('a member joins through a configuration change, and leaves', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  await group.write(leader, 'early');
  const id = toyId(9);
  const joined = await group.open(id, { initialState: 'existing' });
  const none = new Uint8Array(0);
  leader.member.proposeConfChange({ transition: 'auto', changes: [{ type: 'add-voter', id }], data: none });
  await group.agreeOn('early');
  t.equal(
    joined.stateMachine.restores,
    1,
    'it got a snapshot, because the log does not contain the initial configuration',
  );
  await eventually('four voters', () => joined.member.status().confState.voters.length === 4 || undefined);
  await group.crash(id);
  await group.write(leader, 'while it was down');
  const again = await group.open(id, { initialState: 'existing' });
  await group.agreeOn('while it was down');
  t.equal(again.member.status().confState.voters.length, 4);
  leader.member.proposeConfChange({ transition: 'auto', changes: [{ type: 'remove', id }], data: none });
  await eventually('three voters', () => leader.member.status().confState.voters.length === 3 || undefined);
});

void t.test(
  'a data directory is refused if it is in use, belongs to another cluster, or has a truncated log',
  async (t) => {
    const group = await startGroup(t, 1);
    const only = await group.leader();
    for (let i = 0; i < 3; i++) await group.write(only, `value ${i}`);
    const inUse = new RegExp(`${only.dataDir} is in use by process ${process.pid}`);
    await t.rejects(group.open(only.id), { name: 'DataDirLockedError', message: inUse });
    only.stateMachine.flush();
    await group.crash(only.id);
    await t.rejects(group.open(only.id, { clusterId: '00000000000000c2' }), { name: 'WrongDataDirError' });
    const { readdir, truncate } = await import('node:fs/promises');
    const [segment] = await readdir(`${only.dataDir}/wal`);
    await truncate(`${only.dataDir}/wal/${segment}`, 600);
    await t.rejects(group.open(only.id), {
      message: /the state machine has applied \d+: the log was truncated or lost/,
    });
  },
);

void t.test('a member that lost its log is refused, even if its state machine has stored nothing yet', async (t) => {
  const group = await startGroup(t, 1);
  const only = await group.leader();
  await group.write(only, 'acknowledged');
  await group.crash(only.id);
  const { rm } = await import('node:fs/promises');
  await rm(`${only.dataDir}/wal`, { recursive: true });
  await t.rejects(group.open(only.id), { message: /it has no log, but the member has run before/ });
});

void t.test('a stopped member refuses proposals and reads', async (t) => {
  const group = await startGroup(t, 1);
  const { member } = await group.leader();
  await member.stop();
  t.throws(() => member.propose(Buffer.from('x')), { message: /is stopping/ });
  await t.rejects(member.readBarrier(), { message: /is stopping/ });
  await sleep(0);
});
