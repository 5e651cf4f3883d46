import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { TestCluster } from '../testing/test-cluster.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const kib = 1024;
const mib = kib * kib;
type Teardown = { teardown(fn: () => unknown): unknown };

async function startCluster(t: Teardown, quotaBackendBytes: number) {
  const cluster = await TestCluster.start(3, { quotaBackendBytes });
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(() => client.close());
  return { cluster, client };
}

type Put = { header: { revision: number } };
const value = Buffer.alloc(100 * kib, 'x');
const alarms = async (client: TestClient): Promise<number> =>
  (await client.call<{ alarms: object[] }>('Maintenance/Alarm', { action: 0 })).alarms.length;

void t.test('NOSPACE is raised above the quota, and cleared when there is space', async (t) => {
  const { cluster, client } = await startCluster(t, mib);
  const put = (key: string): Promise<Put> => client.call<Put>('KV/Put', { key: bytes(key), value });
  let revision = 0;
  for (let i = 0; i < 10; i++) ({ revision } = (await put('k')).header);
  const refusal = { code: 8, details: 'etcdserver: mvcc: database space exceeded' };
  await t.rejects(put('k'), refusal);
  t.equal(await alarms(client), 1);
  const raftIndex = async () => (await client.call<{ raftIndex: number }>('Maintenance/Status', {})).raftIndex;
  const before = await raftIndex();
  for (let i = 0; i < 20; i++) await put('k').catch(() => {});
  t.ok((await raftIndex()) - before < 10, 'the alarm is not proposed for each refused write');
  await t.rejects(client.call('KV/Put', { key: bytes('small'), value: bytes('1') }), refusal, 'even a small put');
  await t.rejects(client.call('Lease/LeaseGrant', { TTL: 100 }), refusal);
  const status = await client.call<{ errors: string[] }>('Maintenance/Status', {});
  t.match(status.errors, [/^memberID:\d+ alarm:NOSPACE$/]);
  await client.call('KV/DeleteRange', { key: bytes('nothing') });
  t.pass('deleting is allowed');
  await client.call('KV/Compact', { revision });
  t.pass('compacting is allowed');
  await eventually('the alarm is cleared', async () => (await alarms(client)) === 0);
  await put('k');
  const described = await cluster.settled();
  t.strictSame(
    described.map(({ alarms: each }) => each.length),
    [0, 0, 0],
    'no member has the alarm',
  );
});

void t.test(
  'a NOSPACE alarm that a client raised is cleared neither automatically nor by an invalid Alarm request',
  async (t) => {
    const { client } = await startCluster(t, mib);
    const { header } = await client.call<{ header: { memberId: bigint } }>('KV/Range', { key: bytes('a') });
    await client.call('Maintenance/Alarm', { action: 1, memberID: header.memberId, alarm: 1 });
    for (const action of [3, -1]) {
      const request = { action, memberID: header.memberId, alarm: 1 };
      await t.rejects(client.call('Maintenance/Alarm', request), { message: /unknown alarm action/ });
    }
    await new Promise((resolve) => setTimeout(resolve, 1200)); // wait for one periodic quota check
    t.equal(await alarms(client), 1);
  },
);

void t.test('the leader clears the NOSPACE alarm of a member that has stopped', async (t) => {
  const { cluster, client } = await startCluster(t, mib);
  const leader = await cluster.leader();
  const raiser = leader === 2 ? 1 : 2;
  const other = new TestClient(cluster.clientUrl(raiser));
  let revision = 0;
  for (let i = 0; i < 10; i++) {
    ({ revision } = (await client.call<Put>('KV/Put', { key: bytes('k'), value })).header);
  }
  await cluster.settled(); // each member checks the size of its own store, so all must have applied the puts
  await t.rejects(other.call('KV/Put', { key: bytes('k'), value }), { message: /database space exceeded/ });
  other.close();
  await cluster.stopMember(raiser);
  await eventually('the other members compact the store', () =>
    client.call('KV/Compact', { revision }).then(
      () => true,
      () => false,
    ),
  );
  await eventually('the alarm is cleared', async () => (await alarms(client)) === 0);
});

void t.test('NOSPACE stays raised while usage is near the quota, and a client can disarm it', async (t) => {
  const { client } = await startCluster(t, mib);
  const put = (key: string, content = value): Promise<Put> =>
    client.call<Put>('KV/Put', { key: bytes(key), value: content });
  for (let i = 0; i < 10; i++) await put(`k${i}`);
  await t.rejects(put('k'));
  t.equal(await alarms(client), 1);
  // the alarm stays, because 1,000 KiB is over 90% of the 1,024 KiB quota
  const { alarms: raised } = await client.call<{ alarms: object[] }>('Maintenance/Alarm', { action: 0 });
  const answer = await client.call<{ alarms: object[] }>('Maintenance/Alarm', { action: 2, ...raised[0] });
  t.strictSame(answer.alarms, raised);
  t.equal(await alarms(client), 0);
  await put('small', Buffer.from('1'));
  await t.rejects(put('k'));
  t.equal(await alarms(client), 1, 'raised again');
});
