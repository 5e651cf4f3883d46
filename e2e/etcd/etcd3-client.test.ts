/** Runs all features of the npm client etcd3 against a store of three members. One test kills a member. */
import { Etcd3, type IKeyValue, type Watcher } from 'etcd3';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { within } from '../../testing/within.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const timeoutMs = 60_000;
/** the value of etcd3's Isolation.SerializableSnapshot, a const enum member that does not exist at run time */
const serializableSnapshot = 0;

/** Records a watcher's events as `put k=v` and `delete k`. */
function eventsOf(watcher: Watcher): string[] {
  const lines: string[] = [];
  watcher.on('put', ({ key, value }: IKeyValue) => lines.push(`put ${key.toString()}=${value.toString()}`));
  watcher.on('delete', ({ key }: IKeyValue) => lines.push(`delete ${key.toString()}`));
  return lines;
}

void t.test('etcd3 works with a store of three members', async (t) => {
  const store = await startEtcd({ program: 'kuorum', count: 3 });
  t.teardown(() => store.stop());
  const etcd = new Etcd3({ hosts: [...store.urls] });
  t.teardown(() => etcd.close());

  await t.test('put, get and delete builders', async (t) => {
    await etcd.put('a/1').value('one');
    await etcd.put('a/2').value(2);
    await etcd.put('a/3').value(Buffer.from([0, 255]));
    t.equal(await etcd.get('a/1').string(), 'one');
    t.equal(await etcd.get('a/2').number(), 2);
    t.strictSame(await etcd.get('a/3').buffer(), Buffer.from([0, 255]));
    t.equal(await etcd.get('none').string(), null);
    t.equal(await etcd.get('none').exists(), false);
    const before = await etcd.put('a/1').value('uno').getPrevious();
    t.equal(before?.value.toString(), 'one');
    t.strictSame(await etcd.getAll().prefix('a/').keys(), ['a/1', 'a/2', 'a/3']);
    t.strictSame(await etcd.getAll().prefix('a/').sort('Key', 'Descend').limit(2).keys(), ['a/3', 'a/2']);
    t.equal(await etcd.getAll().prefix('a/').count(), 3);
    t.strictSame(await etcd.getAll().inRange({ start: 'a/1', end: 'a/3' }).strings(), { 'a/1': 'uno', 'a/2': '2' });
    const { header } = await etcd.getAll().prefix('a/').exec();
    await etcd.delete().key('a/2');
    t.strictSame(
      await etcd.getAll().prefix('a/').revision(header.revision).keys(),
      ['a/1', 'a/2', 'a/3'],
      'at an earlier revision',
    );
    const gone = await etcd.delete().prefix('a/').getPrevious();
    t.strictSame(
      gone.map(({ key }) => key.toString()),
      ['a/1', 'a/3'],
    );
    t.equal(await etcd.getAll().prefix('a/').count(), 0);
  });

  await t.test("namespaces do not see each other's keys", async (t) => {
    const mine = etcd.namespace('mine/');
    await mine.put('k').value('v');
    t.equal(await etcd.get('mine/k').string(), 'v');
    t.strictSame(await mine.getAll().keys(), ['k']);
    await mine.delete().all();
    t.equal(await etcd.get('mine/k').exists(), false);
  });

  await t.test('transactions with if, then and else', async (t) => {
    const claim = (value: string) =>
      etcd
        .if('txn', 'Create', '==', 0)
        .and('other', 'Version', '==', 0)
        .then(etcd.put('txn').value(value))
        .else(etcd.get('txn'))
        .commit();
    t.equal((await claim('first')).succeeded, true);
    const second = await claim('second');
    t.equal(second.succeeded, false);
    t.equal(second.responses[0]?.response_range?.kvs[0]?.value.toString(), 'first');
    const value = await etcd.if('txn', 'Value', '==', 'first').then(etcd.put('txn').value('next')).commit();
    t.equal(value.succeeded, true);
    t.equal(await etcd.get('txn').string(), 'next');
  });

  await t.test('leases are renewed, revoked and released, and a lost lease is reported', async (t) => {
    const kept = etcd.lease(6);
    await kept.put('leased').value('x');
    let renewals = 0;
    kept.on('keepaliveSucceeded', () => renewals++);
    await eventually('the lease outlives its TTL', () => renewals >= 4, timeoutMs); // one renewal per third of the TTL
    t.equal(await etcd.get('leased').string(), 'x');
    await kept.revoke();
    t.equal(await etcd.get('leased').exists(), false);
    const released = etcd.lease(4);
    await released.put('released').value('x');
    released.release();
    await eventually('a released lease expires', async () => !(await etcd.get('released').exists()), timeoutMs);
    const lost = etcd.lease(5);
    const id = await lost.grant();
    const loss = new Promise((resolve) => lost.once('lost', resolve));
    await etcd.leaseClient.leaseRevoke({ ID: id });
    await lost.keepaliveOnce().catch(() => {});
    t.match(await within(loss, 'the loss is reported'), { message: /is expired or revoked/ });
  });

  await t.test('locks: a held lock cannot be acquired until it is released', async (t) => {
    const lock = etcd.lock('door');
    await lock.acquire();
    await t.rejects(etcd.lock('door').acquire(), { message: /Failed to acquire a lock on door/ });
    await lock.release();
    t.equal(await etcd.lock('door').do(() => 'held'), 'held');
  });

  await t.test('watchers: from now, from a revision, of a prefix, of deletions only', async (t) => {
    const all = await etcd.watch().prefix('w/').create();
    // despite its name, etcd3's `ignore('delete')` delivers only the deletions
    const one = await etcd.watch().key('w/a').ignore('delete').create();
    const allEvents = eventsOf(all);
    const oneTold = eventsOf(one);
    const { header } = await etcd.put('w/a').value('1');
    await etcd.put('w/b').value('2');
    await etcd.delete().key('w/a');
    await eventually('all events arrive', () => allEvents.length === 3 && oneTold.length === 1, timeoutMs);
    t.strictSame(allEvents, ['put w/a=1', 'put w/b=2', 'delete w/a']);
    t.strictSame(oneTold, ['delete w/a']);
    // use `watcher()`: with `create()`, past events could arrive before a listener is attached
    const again = etcd.watch().prefix('w/').startRevision(header.revision).watcher();
    const replayedEvents = eventsOf(again);
    await eventually('past events are replayed', () => replayedEvents.length === 3, timeoutMs);
    t.strictSame(replayedEvents, allEvents);
    await Promise.all([all.cancel(), one.cancel(), again.cancel()]);
  });

  await t.test('software transactional memory loses no concurrent increment', async (t) => {
    const increment = () =>
      etcd.stm({ isolation: serializableSnapshot, retries: 200 }).transact(async (tx) => {
        const count = Number((await tx.get('count').string()) ?? '0');
        await tx.put('count').value(count + 1);
      });
    await Promise.all(Array.from({ length: 10 }, increment));
    t.equal(await etcd.get('count').number(), 10);
  });

  await t.test('an election: the second candidate takes over, and an observer sees the change', async (t) => {
    const election = etcd.election('crown', 30);
    const observer = await election.observe();
    const seen: (string | undefined)[] = [];
    observer.on('change', (leader) => seen.push(leader));
    const first = election.campaign('first');
    await within(first.wait(), 'the first candidate is elected');
    const second = election.campaign('second');
    t.equal(await election.leader(), 'first');
    await first.proclaim('first, still');
    await eventually('the proclamation is seen', async () => (await election.leader()) === 'first, still', timeoutMs);
    // start waiting now, because etcd3 emits `elected` only once, possibly before `resign` resolves
    const elected = second.wait();
    await first.resign();
    await within(elected, 'the second candidate is elected');
    await eventually('the observer sees the new leader', () => seen.includes('second'), timeoutMs);
    await second.resign();
    await observer.cancel();
  });

  await t.test('maintenance and membership', async (t) => {
    const { members } = await etcd.cluster.memberList({});
    t.equal(members.length, 3);
    const { version } = await etcd.maintenance.status({});
    t.match(version, /^3\.\d+\.\d+$/);
  });

  await t.test(
    'after a member dies, the client continues with the others and its watcher misses no event',
    async (t) => {
      const watcher = await etcd.watch().prefix('after/').create();
      const lines = eventsOf(watcher);
      store.members[0]?.kill('SIGKILL');
      let written = 0;
      await eventually(
        'writes continue',
        async () => {
          await etcd
            .put(`after/${written}`)
            .value(`${written}`)
            .then(
              () => written++,
              () => {},
            );
          return written >= 10;
        },
        timeoutMs,
      );
      await eventually('the watcher gets all writes', () => new Set(lines).size >= 10, timeoutMs);
      t.strictSame(
        [...new Set(lines)].slice(0, 10),
        Array.from({ length: 10 }, (_, i) => `put after/${i}=${i}`),
      );
      await watcher.cancel();
    },
  );

  await t.test('users and roles', async (t) => {
    const role = etcd.role('reader');
    await role.create();
    await role.grant({ permission: 'Readwrite', range: etcd.range({ prefix: 'r/' }) });
    const root = etcd.user('root');
    await root.create('secret');
    await etcd
      .role('root')
      .create()
      .catch(() => {});
    await root.addRole('root');
    const user = etcd.user('ann');
    await user.create('pass');
    await user.addRole('reader');
    await etcd.auth.authEnable();
    const hosts = store.urls.slice(1);
    const strangers = hosts.map((host) => new Etcd3({ hosts: host }));
    t.teardown(() => strangers.forEach((stranger) => stranger.close()));
    /** Polls all members, because some apply AuthEnable or AuthDisable only after the call has returned. */
    const untilAll = (what: string, refuse: boolean): Promise<void> =>
      eventually(what, async () => {
        const asked = strangers.map((stranger) => stranger.get('r/1').then(() => false, String));
        return (await Promise.all(asked)).every((refusal) => /user name is empty/.test(String(refusal)) === refuse);
      });
    await untilAll('all members require authentication', true);
    const as = (username: string, password: string): Etcd3 => new Etcd3({ hosts, auth: { username, password } });
    const ann = as('ann', 'pass');
    const admin = as('root', 'secret');
    t.teardown(() => {
      ann.close();
      admin.close();
    });
    await ann.put('r/1').value('x');
    t.equal(await ann.get('r/1').string(), 'x');
    await t.rejects(ann.put('s/1').value('x').exec(), { message: /permission denied/ });
    t.strictSame((await admin.getUsers()).map(({ name }) => name).sort(), ['ann', 'root']);
    await admin.auth.authDisable();
    await untilAll('no member requires authentication', false);
    t.equal(await etcd.get('r/1').string(), 'x');
  });
});
