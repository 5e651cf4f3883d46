import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { sleep } from '../../base/clock.ts';
import type { NodeId } from '../core/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { startGroup, type ToyGroup } from './testing/toy-group.ts';

/** Starts a Raft group in which one follower is down and so far behind that it needs a snapshot to catch up. */
async function withLaggard(t: { teardown(fn: () => unknown): unknown }): Promise<{ group: ToyGroup; id: NodeId }> {
  const group = await startGroup(t, 3, { snapshotCount: 20, catchUpEntries: 5 });
  await group.write(await group.leader(), 'first');
  await group.agreeOn('first');
  const { id } = group.follower();
  await group.crash(id);
  const leader = await group.leader();
  for (let i = 0; i < 60; i++) await group.write(leader, `value ${i}`);
  await group.agreeOn('value 59');
  for (const { stateMachine, member } of group.live.values()) member.stateDurable(stateMachine.flush());
  await eventually('the leader has compacted its log', () => leader.member.status().snapshotIndex > 20 || undefined);
  return { group, id };
}

/** Blocks each fsync of the selected members until the test calls `letGo`. */
function holdDisks(group: ToyGroup, isSelected: (id: NodeId) => boolean): { held(): number; letGo(): void } {
  const waiting: (() => void)[] = [];
  group.diskFault = (id, operation) =>
    operation === 'fdatasync' && isSelected(id) ? new Promise((resolve) => waiting.push(resolve)) : undefined;
  return {
    held: () => waiting.length,
    letGo() {
      group.diskFault = undefined;
      for (const go of waiting) go();
    },
  };
}

const once = (values: readonly string[]): boolean => new Set(values).size === values.length;

void t.test('a failed fsync stops the member with an actionable error, and the others continue', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  await group.write(leader, 'before');
  group.diskFault = (id, operation) =>
    id === leader.id && operation === 'fdatasync'
      ? Promise.reject(Object.assign(new Error('EIO: i/o error'), { code: 'EIO' }))
      : undefined;
  leader.member.propose(Buffer.from('lost or not'));
  const error = await leader.member.failed;
  t.match(error.message, /^fdatasync of .*\.wal failed: input\/output error \(EIO\)\. .*Repair the disk/);
  t.throws(() => leader.member.propose(Buffer.from('x')), { message: /is stopping/ });
  await group.crash(leader.id);
  group.diskFault = undefined;
  await group.write(await group.leader(), 'without it');
  await group.open(leader.id);
  await group.agreeOn('without it');
  const all = [...group.live.values()].map(({ stateMachine }) => stateMachine.values);
  t.strictSame(all[1], all[0]);
  t.strictSame(all[2], all[0]);
});

void t.test('a slow disk delays writes, but not heartbeats or reads, so there is no election', async (t) => {
  const group = await startGroup(t, 3, { electionMs: 1000 });
  const leader = await group.leader();
  await group.write(leader, 'before');
  const { term } = leader.member.status();
  const disks = holdDisks(group, () => true);
  leader.member.propose(Buffer.from('slow'));
  await eventually('all disks are busy', () => disks.held() === 3 || undefined);
  t.ok((await leader.member.readBarrier(30_000)) > 0, 'a read succeeds while the disk is busy');
  await sleep(2200); // longer than any election timeout
  disks.letGo();
  await group.agreeOn('slow');
  t.equal(leader.member.status().role, 'leader');
  t.equal(leader.member.status().term, term, 'no election');
  t.ok(leader.member.status().fsyncMaxMs >= 0);
});

void t.test('a leader with a hanging disk commits entries that are on the disks of the followers', async (t) => {
  const group = await startGroup(t, 3);
  const leader = await group.leader();
  await group.write(leader, 'before');
  const disk = holdDisks(group, (id) => id === leader.id);
  const follower = group.follower();
  leader.member.propose(Buffer.from('by the others'));
  await eventually('follower applied', () => follower.stateMachine.values.includes('by the others') || undefined);
  t.notOk(leader.stateMachine.values.includes('by the others'), 'the leader applies only entries on its own disk');
  disk.letGo();
  await group.agreeOn('by the others');
});

void t.test(
  'a crash while a received snapshot is being restored: the next start restores it from its file',
  async (t) => {
    const { group, id } = await withLaggard(t);
    let entered = false;
    let release: () => void = () => {};
    group.duringRestore = () => {
      entered = true;
      return new Promise((resolve) => (release = resolve));
    };
    const late = await group.open(id);
    await eventually('the restore begins', () => entered || undefined);
    t.strictSame((await readdir(join(late.dataDir, 'snap'))).length, 1);
    group.duringRestore = undefined;
    // the state machine loses its state in the crash
    const crashed = group.crash(id);
    late.stateMachine.flush = () => {
      throw new Error('the process has ended');
    };
    release();
    await crashed;
    const again = await group.open(id);
    t.ok(again.stateMachine.restores === 1, 'the snapshot is restored before the member rejoins the group');
    await group.write(await group.leader(), 'after');
    await group.agreeOn('after');
    t.ok(once(again.stateMachine.values));
  },
);

void t.test(
  'a crash between saving a snapshot and recording it in the WAL: the old WAL stays valid, and the snapshot is resent',
  async (t) => {
    const { group, id } = await withLaggard(t);
    group.diskFault = (member, operation) =>
      member === id && operation === 'write' ? Promise.reject(new Error('crash')) : undefined;
    const late = await group.open(id);
    await late.member.failed;
    await group.crash(id);
    group.diskFault = undefined;
    const again = await group.open(id);
    await group.agreeOn('value 59');
    t.ok(once(again.stateMachine.values));
  },
);

void t.test(
  'a member that ends while a snapshot waits for its state machine restores it at the next start',
  async (t) => {
    const group = await startGroup(t, 3, { snapshotCount: 20, catchUpEntries: 5 });
    await group.leader();
    const { id, stateMachine, member } = group.follower();
    let failApply: ((error: Error) => void) | undefined;
    Object.assign(stateMachine, { apply: () => new Promise<void>((_, reject) => (failApply = reject)) });
    await group.write(await group.leader(), 'first');
    const fail = await eventually('the state machine is stuck', () => failApply);

    group.drop = (_, to) => to === id;
    const others = [...group.live.values()].filter((node) => node.id !== id);
    for (let i = 0; i < 30; i++) await group.write(others[0]!, `value ${i}`);
    for (const other of others) {
      await group.write(other, 'last');
      other.member.stateDurable(other.stateMachine.flush());
      await eventually('the log is compacted', () => other.member.status().snapshotIndex > 20 || undefined);
    }
    group.drop = undefined;
    await eventually('the snapshot has replaced the log', () => member.status().snapshotIndex > 20 || undefined);

    fail(new Error('no space left on device'));
    await member.failed;
    await group.crash(id);
    const again = await group.open(id);
    t.ok(again.stateMachine.values.includes('last'));
  },
);

void t.test('a failed restore ends the member, and the next start tries again', async (t) => {
  const { group, id } = await withLaggard(t);
  group.duringRestore = () => Promise.reject(new Error('the store is broken'));
  const late = await group.open(id);
  t.match((await late.member.failed).message, /the store is broken/);
  await group.crash(id);
  await t.rejects(group.open(id), { message: /the store is broken/ });
  group.duringRestore = undefined;
  await group.open(id);
  await group.agreeOn('value 59');
});

void t.test('a member does not start if its snapshot is damaged, and the error names the file', async (t) => {
  const { group, id } = await withLaggard(t);
  group.duringRestore = () => Promise.reject(new Error('stop here'));
  const late = await group.open(id);
  await late.member.failed;
  await group.crash(id);
  group.duringRestore = undefined;
  const [name] = await readdir(join(late.dataDir, 'snap'));
  const file = join(late.dataDir, 'snap', name!);
  await writeFile(file, 'KUORSNAP damaged');
  await t.rejects(group.open(id), { name: 'CorruptFileError', file });
});

void t.test('writes and reads survive lost messages', async (t) => {
  const group = await startGroup(t, 3);
  let count = 0;
  group.drop = () => ++count % 7 === 0;
  const written: string[] = [];
  for (let i = 0; i < 20; i++) {
    const node = [...group.live.values()][i % 3]!;
    // record only the writes that the node has confirmed
    await group.write(node, `value ${i}`, 900).then(
      () => written.push(`value ${i}`),
      () => {},
    );
  }
  group.drop = undefined;
  await group.write(await group.leader(), 'end');
  await group.agreeOn('end');
  const { values } = group.follower().stateMachine;
  t.ok(written.length > 5, `${written.length} of 20 acknowledged`);
  t.strictSame(
    written.filter((value) => !values.includes(value)),
    [],
    'no acknowledged write is lost',
  );
  t.ok(once(values.filter((value) => written.includes(value))));
});
