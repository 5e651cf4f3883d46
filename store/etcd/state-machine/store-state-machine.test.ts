import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import type { AppliedEntry } from '../../../raft/runtime/types.ts';
import type { BackendSnapshot, WriteOp } from '../../backend/backend.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { keyBytes, keyName } from '../../mvcc/key-name.ts';
import { RecordLog } from '../../mvcc/record-log.ts';
import { commandCodec, entryCodec, type LooseCommand } from './command.ts';
import { StoreStateMachine } from './store-state-machine.ts';
import { type StateMachineListener, type Outcome, noListener } from './state-machine-listener.ts';

const b = keyBytes;
const zero = new Uint8Array(1);

async function open(backend = new MemoryBackend()) {
  const outcomes: Outcome[] = [];
  const listener: StateMachineListener = {
    ...noListener,
    applied: (_session, _entry, list) => void outcomes.push(...list),
  };
  const initialMembers = new Map([['00000000000000a1', { name: 'a', peerUrls: ['http://x'], clientUrls: [] }]]);
  const stateMachine = await StoreStateMachine.open({
    backend,
    listener,
    clock: systemClock,
    log: silentLog,
    initialMembers,
  });
  const apply = (index: number, command: LooseCommand, term = 1): Outcome | undefined => {
    const commands = [commandCodec.encode(command)];
    const data = entryCodec.encode({ session: 5n, sequence: index, commands });
    outcomes.length = 0;
    void stateMachine.apply([{ index, term, data }]);
    return outcomes[0];
  };
  return { stateMachine, backend, apply };
}
const put = (key: string, lease = 0n): LooseCommand => ({ put: { key: b(key), value: b('v'), lease } });
const keys = (stateMachine: StoreStateMachine): string =>
  [...stateMachine.state.mvcc.range({ key: zero, rangeEnd: zero }).kvs].map((kv) => keyName(kv.key)).join('');

void t.test('applied entries survive a restart and are not applied twice (etcd 14685)', async (t) => {
  const { stateMachine, backend, apply } = await open();
  apply(1, put('a'));
  apply(2, { leaseGrant: { ID: 7n, TTL: 60 } });
  apply(3, put('b', 7n));
  apply(4, { leaseRenew: { id: 7n } });
  apply(5, { publish: { id: '00000000000000a1', name: 'a', clientUrls: ['http://c'] } });
  const hash = stateMachine.state.mvcc.hash();
  await stateMachine.stop();
  const again = await open(backend);
  t.equal(again.stateMachine.durableIndex, 5);
  t.strictSame(again.stateMachine.state.mvcc.hash(), hash);
  t.match(again.stateMachine.state.mvcc.leases.get(7n), { ttl: 60, renewals: 1, keys: new Set(['b']) });
  t.hasStrict(again.stateMachine.state.members.get('00000000000000a1'), { clientUrls: ['http://c'] });
  t.equal(again.apply(4, put('z')), undefined, 'an old index is skipped');
  t.match(again.apply(6, put('c')), { result: { header: { revision: 4 } } });
  t.equal(keys(again.stateMachine), 'abc');
  await again.stateMachine.stop();
});

void t.test('if a batch of entries fails midway, none of it is written, and the log replays all of it', async (t) => {
  const { stateMachine, backend, apply } = await open();
  apply(1, put('a'));
  const grant = commandCodec.encode({ leaseGrant: { ID: 7n, TTL: 60 } });
  const entries = [
    { index: 2, term: 1, data: entryCodec.encode({ session: 5n, sequence: 2, commands: [grant] }) },
    { index: 3, term: 1, data: Uint8Array.of(0xff) },
  ];
  t.throws(() => stateMachine.apply(entries), { name: 'WireError' });
  await stateMachine.stop();
  const again = await open(backend);
  t.equal(again.stateMachine.durableIndex, 0);
  again.apply(1, put('a'));
  again.apply(2, { leaseGrant: { ID: 7n, TTL: 60 } });
  t.ok(again.stateMachine.state.mvcc.leases.has(7n), 'the replayed entry is not treated as a duplicate');
  await again.stateMachine.stop();
});

void t.test('a write that runs out of memory at any record stops the machine, and the log replays it', async (t) => {
  const commands: LooseCommand[] = [
    { leaseGrant: { ID: 7n, TTL: 60 } },
    put('a'),
    { txn: { success: [put('b', 7n), put('c', 7n), put('d'), put('e')].map((one) => ({ requestPut: one.put })) } },
    { leaseRevoke: { id: 7n } },
    { deleteRange: { key: b('a'), rangeEnd: b('e') } },
  ];
  // oxlint-disable-next-line typescript/unbound-method
  const { append } = RecordLog.prototype;
  for (let failing = 1; failing <= 9; failing++) {
    const { stateMachine, backend, apply } = await open();
    let calls = 0;
    RecordLog.prototype.append = function (...args) {
      if (++calls === failing) throw new RangeError('Array buffer allocation failed');
      return append.apply(this, args);
    };
    t.throws(() => commands.forEach((command, i) => apply(i + 1, command)), /halfway: Array buffer/);
    RecordLog.prototype.append = append;
    await stateMachine.stop();
    const again = await open(backend);
    commands.forEach((command, i) => again.apply(i + 1, command));
    t.strictSame([keys(again.stateMachine), again.stateMachine.state.mvcc.revision], ['e', 5], `record ${failing}`);
    await again.stateMachine.stop();
  }
});

/**
 * A snapshot may hold compacted records that the sender has not deleted yet.
 * If the receiver keeps them on disk, they reappear at a restart once all newer records of their key are gone.
 */
void t.test('compacted records in a restored snapshot are also deleted from disk', async (t) => {
  class NotCleanedUp extends MemoryBackend {
    override write(ops: readonly WriteOp[]): Promise<void> {
      return super.write(ops.filter(({ value }) => value !== undefined));
    }
  }
  const sender = await open(new NotCleanedUp());
  sender.apply(1, put('a'));
  sender.apply(2, put('a'));
  sender.apply(3, { compact: { revision: 3 } });
  const { chunks } = await sender.stateMachine.openSnapshot();
  const { stateMachine, backend, apply } = await open();
  await stateMachine.restore({ index: 3, term: 1, confState: {} as never }, chunks);
  apply(4, { deleteRange: { key: b('a') } });
  apply(5, put('z'));
  apply(6, { compact: { revision: 5 } });
  while (stateMachine.state.mvcc.compactPending) await new Promise((resolve) => setImmediate(resolve));
  t.equal(keys(stateMachine), 'z');
  const hash = stateMachine.state.mvcc.hash();
  await stateMachine.stop();
  const again = await open(backend);
  t.equal(keys(again.stateMachine), 'z', 'the deleted key stays deleted');
  t.strictSame(again.stateMachine.state.mvcc.hash(), hash);
  await again.stateMachine.stop();
  await sender.stateMachine.stop();
});

void t.test('an entry that was proposed twice is applied once', async (t) => {
  const { stateMachine, backend } = await open();
  const data = entryCodec.encode({ session: 9n, sequence: 1, commands: [commandCodec.encode(put('a'))] });
  void stateMachine.apply([
    { index: 1, term: 1, data },
    { index: 2, term: 2, data },
  ]);
  t.strictSame([stateMachine.state.mvcc.revision, stateMachine.state.appliedIndex], [2, 2]);
  await stateMachine.stop();
  const again = await open(backend);
  void again.stateMachine.apply([{ index: 3, term: 3, data }]);
  t.equal(again.stateMachine.state.mvcc.revision, 2, 'the duplicate is not applied after a restart either');
  await again.stateMachine.stop();
});

void t.test('a session’s record is written once per batch, not once per entry', async (t) => {
  class Counting extends MemoryBackend {
    sessions = 0;
    override write(ops: readonly WriteOp[]): Promise<void> {
      this.sessions += ops.filter(({ key }) => key[0] === 's'.charCodeAt(0)).length;
      return super.write(ops);
    }
  }
  const backend = new Counting();
  const { stateMachine } = await open(backend);
  const entry = (index: number): AppliedEntry => {
    const data = entryCodec.encode({ session: 9n, sequence: index + 5, commands: [commandCodec.encode(put('a'))] });
    return { index, term: 1, data };
  };
  void stateMachine.apply([1, 2, 3, 4].map(entry));
  await stateMachine.stop();
  t.strictSame([backend.sessions, stateMachine.state.mvcc.revision], [1, 5]);
});

void t.test(
  'the revocation of an expired lease is ignored after a change of term or a renewal (etcd PR 17425)',
  async (t) => {
    const { stateMachine, apply } = await open();
    apply(1, { leaseGrant: { ID: 7n, TTL: 60 } }, 3);
    apply(2, { leaseRevoke: { id: 7n, expiry: { term: 3, renewals: 0 } } }, 4);
    t.ok(stateMachine.state.mvcc.leases.has(7n), 'a revocation from term 3 is ignored in term 4');
    apply(3, { leaseRenew: { id: 7n } }, 4);
    apply(4, { leaseRevoke: { id: 7n, expiry: { term: 4, renewals: 0 } } }, 4);
    t.ok(stateMachine.state.mvcc.leases.has(7n), 'a revocation from before the renewal is ignored');
    apply(5, { leaseRevoke: { id: 7n, expiry: { term: 4, renewals: 1 } } }, 4);
    t.notOk(stateMachine.state.mvcc.leases.has(7n));
    t.hasStrict(apply(6, { leaseRenew: { id: 7n } }, 4), { error: { kind: 'lease-not-found' } });
    await stateMachine.stop();
  },
);

void t.test('a NOSPACE alarm of any member makes the store refuse puts, but not deletes', async (t) => {
  const { stateMachine, apply } = await open();
  apply(1, put('a'));
  apply(2, { alarm: { action: 1, memberID: 5n, alarm: 1 } });
  t.match(apply(3, put('b')), { error: { message: 'etcdserver: mvcc: database space exceeded' } });
  t.match(apply(4, { txn: { success: [{ requestPut: { key: b('b') } }] } }), {
    error: { message: 'etcdserver: mvcc: database space exceeded' },
  });
  t.match(apply(5, { deleteRange: { key: b('a') } }), { result: { deleted: 1 } });
  t.match(apply(6, { alarm: { action: 2, memberID: 5n, alarm: 1 } }), { result: { alarms: [{ alarm: 1 }] } });
  t.match(apply(7, put('b')), { result: Object });
  await stateMachine.stop();
});

void t.test('a snapshot has the state at the time it was opened, and gives its receiver the same state', async (t) => {
  const { stateMachine, apply } = await open();
  for (let i = 1; i <= 9; i++) apply(i, put(String(i)));
  apply(10, { compact: { revision: 4 } });
  const { index, chunks } = await stateMachine.openSnapshot();
  apply(11, put('x'));
  t.equal(index, 10);
  const other = await open();
  other.apply(1, put('1'));
  const meta = { index, term: 1, confState: {} as never };
  async function* broken(): AsyncIterable<Uint8Array> {
    yield await Promise.resolve(new Uint8Array(Buffer.from('KUORUM-STORE\x00\x01\x00')));
  }
  await t.rejects(other.stateMachine.restore(meta, broken()), /damaged/);
  t.equal(keys(other.stateMachine), '1', 'a broken snapshot changes nothing');
  await other.stateMachine.restore(meta, chunks);
  t.equal(keys(other.stateMachine), '123456789');
  t.equal(other.stateMachine.durableIndex, 10);
  other.apply(11, put('x'));
  t.strictSame(other.stateMachine.state.mvcc.hash(), stateMachine.state.mvcc.hash());
  await stateMachine.stop();
  await other.stateMachine.stop();
});

void t.test(
  'a restore sets the applied index to the snapshot’s index, even if the snapshot’s data has a lower one',
  async (t) => {
    const { stateMachine, apply } = await open();
    apply(1, put('a'));
    const { chunks } = await stateMachine.openSnapshot();
    const backend = new MemoryBackend();
    const other = await open(backend);
    await other.stateMachine.restore({ index: 3, term: 2, confState: {} as never }, chunks);
    t.strictSame([other.stateMachine.state.appliedIndex, other.stateMachine.durableIndex], [3, 3]);
    await stateMachine.stop();
    await other.stateMachine.stop();
    const again = await open(backend);
    t.strictSame([again.stateMachine.durableIndex, keys(again.stateMachine)], [3, 'a'], 'also after a restart');
    await again.stateMachine.stop();
  },
);

void t.test('a snapshot with data newer than its Raft index is refused, and the store stays unchanged', async (t) => {
  const { stateMachine, apply } = await open();
  for (let i = 1; i <= 5; i++) apply(i, put(String(i)));
  const { chunks } = await stateMachine.openSnapshot();
  const backend = new MemoryBackend();
  const other = await open(backend);
  other.apply(1, put('other'));
  const meta = { index: 4, term: 1, confState: {} as never };
  await t.rejects(other.stateMachine.restore(meta, chunks), /the snapshot of index 4 holds a store applied up to 5/);
  await stateMachine.stop();
  await other.stateMachine.stop();
  const again = await open(backend);
  t.equal(keys(again.stateMachine), 'other');
  await again.stateMachine.stop();
});

void t.test('closing a snapshot stream before reading it releases the backend’s snapshot', async (t) => {
  const held = { count: 0 };
  class Counting extends MemoryBackend {
    override snapshot(): BackendSnapshot {
      const snapshot = super.snapshot();
      held.count++;
      return { ...snapshot, close: () => Promise.resolve(void held.count--) };
    }
  }
  const { stateMachine } = await open(new Counting());
  const { chunks } = await stateMachine.openSnapshot();
  t.equal(held.count, 1);
  await chunks[Symbol.asyncIterator]().return?.();
  t.equal(held.count, 0);
  await stateMachine.stop();
});

void t.test('the applied index always agrees with the data (etcd 13766)', async (t) => {
  class Spy extends MemoryBackend {
    readonly states: string[] = [];
    override async write(ops: readonly WriteOp[]): Promise<void> {
      await super.write(ops);
      const copy = new MemoryBackend();
      const all: WriteOp[] = [];
      for await (const batch of this.entries()) all.push(...batch);
      await copy.write(all);
      const { stateMachine } = await open(copy);
      this.states.push(`${stateMachine.state.appliedIndex}:${keys(stateMachine)}`);
      await stateMachine.stop();
    }
  }
  const backend = new Spy();
  const { stateMachine, apply } = await open(backend);
  for (let i = 1; i <= 9; i++) {
    apply(i, put(String(i)));
    if (i % 2 === 0) await stateMachine.sync();
  }
  await stateMachine.stop();
  t.ok(backend.states.length > 1);
  for (const state of backend.states) {
    const [index, found] = state.split(':');
    t.equal(found, '123456789'.slice(0, Number(index)), `after a crash at ${index}`);
  }
});

void t.test('a snapshot replaces a store only if it continues its history, or has compacted it', async (t) => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = seededRandom(seed);
    const sender = await open();
    const receiver = await open();
    const shared = 1 + random.below(6);
    const own = random.below(2) * (1 + random.below(4));
    const later = random.below(8);
    for (let index = 1; index <= shared; index++) {
      const command = random.below(3) === 0 ? { deleteRange: { key: b('a') } } : put('ab'[random.below(2)]!);
      for (const { apply } of [sender, receiver]) apply(index, command);
    }
    for (let i = 1; i <= own; i++) receiver.apply(shared + i, put('x'));
    for (let i = 1; i <= later; i++) sender.apply(shared + i, put('a'));
    const compacted = random.below(sender.stateMachine.state.mvcc.revision + 1);
    sender.apply(20, { compact: { revision: compacted } });
    while (sender.stateMachine.state.mvcc.compactPending) await new Promise((resolve) => setImmediate(resolve));
    const before = receiver.stateMachine.state.mvcc.hash();
    const { chunks } = await sender.stateMachine.openSnapshot();
    const error = await receiver.stateMachine
      .restore({ index: 20, term: 1, confState: {} as never }, chunks)
      .catch(String);
    if (own === 0) t.equal(error, undefined, `seed ${seed}`);
    else if (compacted < before.revision) {
      t.match(error, /^DataInconsistencyError: .* at revision \d+/, `seed ${seed}`);
      const again = await open(receiver.backend);
      t.strictSame(again.stateMachine.state.mvcc.hash(), before, `seed ${seed}: the data is kept`);
      await again.stateMachine.stop();
    }
    await sender.stateMachine.stop();
    await receiver.stateMachine.stop();
  }
});
