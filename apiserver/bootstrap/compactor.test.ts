import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { EtcdError, type EtcdClient } from '../storage/etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { startCompactor } from './compactor.ts';

const put = async (client: EtcdClient): Promise<number> =>
  (await client.write({ guards: [], operations: [{ put: { key: 'a', value: Buffer.from('a') } }] })).revision;

const isReadable = (client: EtcdClient, revision: number): Promise<boolean> =>
  client.range({ key: 'a', revision }).then(
    () => true,
    () => false,
  );

void t.test('five to six minutes of history are kept, even if two of three servers keep restarting', async (t) => {
  const random = seededRandom(1);
  const clock = new TestClock();
  const client = new MemoryEtcd().client();
  const stops = [0, 1, 2].map(() => startCompactor(client, '/registry/', silentLog, clock));
  /** the store's revision after each step of ten seconds */
  const revisions: number[] = [];
  const wrong: string[] = [];
  for (let step = 0; step < 200; step++) {
    revisions.push(await put(client));
    if (random.below(10) === 0) {
      const server = random.below(2);
      stops[server]?.();
      stops[server] = startCompactor(client, '/registry/', silentLog, clock);
    }
    clock.advance(10_000);
    await nextTurn();
    if (!(await isReadable(client, revisions.at(-30) ?? revisions[0]!))) wrong.push(`step ${step}: under 5 min`);
    if (step >= 37 && (await isReadable(client, revisions.at(-37)!))) wrong.push(`step ${step}: over 6 min`);
  }
  t.strictSame(wrong, []);
});

void t.test('if the store is out of space, the compactor drops all history in its next round', async (t) => {
  const clock = new TestClock();
  const client = new MemoryEtcd().client();
  const first = await put(client);
  await put(client);
  const write = () => Promise.reject(new EtcdError('no-space', 'etcdserver: mvcc: database space exceeded'));
  startCompactor({ ...client, write }, '/registry/', silentLog, clock);
  clock.advance(30_000);
  await nextTurn();
  t.equal(await isReadable(client, first), false);
});

void t.test(
  'the compactor works without access to its marker key, and warns only once if etcd denies compaction',
  async (t) => {
    const clock = new TestClock();
    const client = new MemoryEtcd().client();
    const first = await put(client);
    await put(client);
    const deny = () => Promise.reject(new EtcdError('denied', 'etcdserver: permission denied'));
    const warnings: string[] = [];
    const log = { ...silentLog, warn: (_: object, message: string) => void warnings.push(message) };
    startCompactor({ ...client, write: deny }, '/registry/', log, clock);
    startCompactor({ ...client, write: deny, compact: deny }, '/registry/', log, clock);
    for (let turn = 0; turn < 20; turn++) {
      clock.advance(30_000);
      await nextTurn();
    }
    t.equal(await isReadable(client, first), false);
    t.equal(warnings.length, 1);
    t.match(warnings[0], /--auto-compaction-retention/);
  },
);
