import { Level } from 'level';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import type { EtcdMemberOptions } from '../options/member-options.ts';
import { parseRecord, recordValue } from '../state-machine/records.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { TestCluster } from '../testing/test-cluster.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

type Teardown = { teardown(fn: () => unknown): unknown };
const quiet = { initial: false, everyMs: 0, afterCompactionEveryMs: 0 };
const eager = { initial: false, everyMs: 200, afterCompactionEveryMs: 0 };

async function startCluster(t: Teardown, corruptionCheck: EtcdMemberOptions['corruptionCheck']) {
  const cluster = await TestCluster.start(3, { corruptionCheck, healthyAfterMs: 0 });
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(() => client.close());
  const put = (key: string, value: string): Promise<object> =>
    client.call('KV/Put', { key: bytes(key), value: bytes(value) });
  for (let i = 0; i < 20; i++) await put(`k/${i}`, `value ${i}`);
  await cluster.settled();
  return { cluster, client, put };
}

/** Changes one byte of the newest value that a stopped member has on its disk. */
async function damage(cluster: TestCluster, memberIndex: number, letter: number): Promise<void> {
  const db = new Level<Uint8Array, Uint8Array>(join(cluster.optionsOf(memberIndex).dataDir, 'store', 'db-1'), {
    keyEncoding: 'view',
    valueEncoding: 'view',
  });
  await db.open();
  const [r, s] = ['r', 's'].map((text) => new Uint8Array(Buffer.from(text)));
  for await (const [key, value] of db.iterator({ gte: r, lt: s, reverse: true, limit: 1 })) {
    const record = parseRecord(key, value.slice());
    record.value[0] = letter;
    await db.put(key, recordValue(record));
  }
  await db.close();
}

type Alarms = { alarms: { memberID: bigint; alarm: number }[] };
const alarmsOf = async (client: TestClient): Promise<string[]> =>
  (await client.call<Alarms>('Maintenance/Alarm', { action: 0 })).alarms.map(
    ({ memberID, alarm }) => `${memberID.toString(16).padStart(16, '0')}/${alarm}`,
  );

void t.test('a member with corrupted data refuses to start', async (t) => {
  const { cluster } = await startCluster(t, quiet);
  const id = cluster.members[2]!.id;
  await cluster.stopMember(2);
  cluster.change(2, { corruptionCheck: { ...quiet, initial: true } });
  await cluster.startMember(2);
  await cluster.stopMember(2);
  t.pass('the member starts while its data is intact');
  await damage(cluster, 2, 0x58);
  await t.rejects(cluster.startMember(2), { message: new RegExp(`member ${id} \\(m2\\) found data inconsistency`) });
});

void t.test('an intact member starts although another member is damaged', async (t) => {
  const { cluster } = await startCluster(t, quiet);
  await cluster.stopMember(1);
  await damage(cluster, 1, 0x58);
  await cluster.startMember(1);
  await cluster.leader();
  await cluster.stopMember(2);
  cluster.change(2, { corruptionCheck: { ...quiet, initial: true } });
  await cluster.startMember(2);
  t.ok(cluster.members[2]);
});

void t.test('a member that differs from the only peer that answers does not count as damaged', async (t) => {
  const { cluster } = await startCluster(t, quiet);
  for (const member of [0, 1, 2]) await cluster.stopMember(member);
  await damage(cluster, 1, 0x58);
  await cluster.startMember(1);
  cluster.change(2, { corruptionCheck: { ...quiet, initial: true } });
  await t.rejects(cluster.startMember(2), { name: 'Error', message: /no majority shows which is right/ });
});

void t.test('members detect a damaged peer, raise an alarm, and refuse writes until it is disarmed', async (t) => {
  const { cluster, client, put } = await startCluster(t, eager);
  const id = cluster.members[2]!.id;
  await cluster.stopMember(2);
  await damage(cluster, 2, 0x58);
  await cluster.startMember(2);
  await eventually('the alarm names the member', async () => (await alarmsOf(client)).includes(`${id}/2`), 60_000);
  t.strictSame(await alarmsOf(client), [`${id}/2`]);
  const refusal = { code: 15, details: 'etcdserver: corrupt cluster' };
  await t.rejects(put('k/1', 'x'), refusal);
  const key = bytes('k/1');
  await t.rejects(client.call('KV/DeleteRange', { key }), refusal);
  await t.rejects(client.call('KV/Txn', { success: [{ requestPut: { key, value: key } }] }), refusal);
  await t.rejects(client.call('KV/Compact', { revision: 2 }), refusal);
  await t.rejects(client.call('Lease/LeaseGrant', { TTL: 100 }), refusal);
  const { count } = await client.call<{ count: number }>('KV/Range', { key: bytes('k/'), rangeEnd: bytes('k0') });
  t.equal(count, 20, 'reads are answered');
  const { errors } = await client.call<{ errors: string[] }>('Maintenance/Status', {});
  t.strictSame(errors, [`memberID:${BigInt(`0x${id}`)} alarm:CORRUPT`]);

  const removed = (): Promise<boolean> =>
    client.call('Cluster/MemberRemove', { ID: BigInt(`0x${id}`) }).then(
      () => true,
      () => false,
    );
  await eventually('the damaged member is removed once the others count as healthy', removed, 60_000);
  await cluster.stopMember(2).catch(() => {});
  await client.call('Maintenance/Alarm', { action: 2, memberID: BigInt(`0x${id}`), alarm: 2 });
  await put('k/1', 'x');
  t.pass('writes are accepted again once the damaged member is removed and the alarm is disarmed');
});

/** Rolls m0 and m1 back while m2 is stopped, and writes to them. They get a different, shorter history than m2. */
async function rollBackMajority(t: Teardown, corruptionCheck: EtcdMemberOptions['corruptionCheck']) {
  const { cluster, put } = await startCluster(t, corruptionCheck);
  const { id } = cluster.members[2]!;
  const folderOf = (i: number): string => cluster.optionsOf(i).dataDir;
  const restartAll = async (meanwhile: (i: number) => Promise<void>, count: number): Promise<void> => {
    await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
    for (const i of [0, 1]) await meanwhile(i);
    await Promise.all([0, 1, 2].slice(0, count).map((i) => cluster.startMember(i)));
    await eventually('a write succeeds', () => put('started', String(count)).catch(() => undefined), 60_000);
  };
  await restartAll((i) => cp(folderOf(i), `${folderOf(i)}.old`, { recursive: true }), 3);
  for (let i = 0; i < 10; i++) await put('rolled back', String(i));
  await cluster.settled();
  await restartAll((i) => cluster.wipe(i).then(() => cp(`${folderOf(i)}.old`, folderOf(i), { recursive: true })), 2);
  return { cluster, id };
}

void t.test('a member does not start beside a majority with a shorter, different history', async (t) => {
  const { cluster, id } = await rollBackMajority(t, { ...quiet, initial: true });
  await t.rejects(cluster.startMember(2), { message: new RegExp(`member ${id} \\(m2\\) found data inconsistency`) });
});

void t.test('the leader compares the data of a member that connects, long before the next period', async (t) => {
  const { cluster, client } = await startCluster(t, { ...quiet, everyMs: 3_600_000 });
  const { id } = cluster.members[2]!;
  await cluster.stopMember(2);
  await damage(cluster, 2, 0x58);
  await cluster.startMember(2);
  await eventually('the alarm is raised', async () => (await alarmsOf(client)).length > 0, 60_000);
  t.strictSame(await alarmsOf(client), [`${id}/2`]);
});

void t.test('if no majority agrees on a hash, the alarm names no member', async (t) => {
  const { cluster, client } = await startCluster(t, { ...eager, everyMs: 300 });
  await cluster.stopMember(1);
  await cluster.stopMember(2);
  await damage(cluster, 1, 0x58);
  await damage(cluster, 2, 0x59);
  await cluster.startMember(1);
  await cluster.startMember(2);
  await eventually('the alarm is raised', async () => (await alarmsOf(client)).length > 0, 60_000);
  await t.rejects(client.call('KV/Put', { key: bytes('a'), value: bytes('b') }), { message: /corrupt cluster/ });
  // member id 0 means all members, and alarm 2 is CORRUPT
  t.strictSame(await alarmsOf(client), ['0000000000000000/2']);
});

void t.test(
  'HashKV at a revision is the same on all members, regardless of how far each has cleaned up after a compaction',
  async (t) => {
    const { cluster, client, put } = await startCluster(t, eager);
    for (let i = 0; i < 30; i++) await put(`k/${i % 7}`, `again ${i}`);
    await client.call('KV/DeleteRange', { key: bytes('k/3') });
    const { header } = await client.call<{ header: { revision: number } }>('KV/Range', { key: bytes('a') });
    const clients = [0, 1, 2].map((i) => new TestClient(cluster.clientUrl(i)));
    t.teardown(() => clients.forEach((each) => each.close()));
    const hashes = (revision: number): Promise<string[]> =>
      Promise.all(
        clients.map(async (each) => {
          type Answer = { hash: number; hashRevision: number; compactRevision: number };
          const { hash, hashRevision, compactRevision } = await each.call<Answer>('Maintenance/HashKV', { revision });
          return `${hash}@${hashRevision}/${compactRevision}`;
        }),
      );
    await cluster.settled();
    const before = await hashes(header.revision);
    t.equal(new Set(before).size, 1);
    await client.call('KV/Compact', { revision: header.revision - 2 });
    await put('later', 'x');
    await cluster.settled();
    const at = await hashes(header.revision);
    t.equal(new Set(at).size, 1, 'right after the compaction, the hashes of a past revision match');
    t.not(at[0], before[0]);
    t.strictSame(await hashes(header.revision), at, 'a second call gives the same hashes');
    // after a restart, a member has only the compacted data from its disk
    await cluster.stopMember(2);
    await cluster.startMember(2);
    await cluster.settled();
    t.strictSame(await hashes(header.revision), at);
    await t.rejects(hashes(header.revision - 3), { message: /required revision has been compacted/ });
    await t.rejects(hashes(header.revision + 99), { message: /required revision is a future revision/ });
    t.strictSame(await alarmsOf(client), [], 'the members’ own hash checks raised no alarm');
  },
);
