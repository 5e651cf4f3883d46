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
import { StoreMachine } from './store-machine.ts';
import { type MachineListener, type Outcome, noListener } from './machine-listener.ts';

const b = keyBytes;
const zero = new Uint8Array(1);

async function open(backend = new MemoryBackend()) {
  const outcomes: Outcome[] = [];
  const listener: MachineListener = {
    ...noListener,
    applied: (_session, _entry, list) => void outcomes.push(...list),
  };
  const initialMembers = new Map([['00000000000000a1', { name: 'a', peerUrls: ['http://x'], clientUrls: [] }]]);
  const machine = await StoreMachine.open({ backend, listener, clock: systemClock, log: silentLog, initialMembers });
  const apply = (index: number, command: LooseCommand, term = 1): Outcome | undefined => {
    const commands = [commandCodec.encode(command)];
    const data = entryCodec.encode({ session: 5n, sequence: index, commands });
    outcomes.length = 0;
    void machine.apply([{ index, term, data }]);
    return outcomes[0];
  };
  return { machine, backend, apply };
}
const put = (key: string, lease = 0n): LooseCommand => ({ put: { key: b(key), value: b('v'), lease } });
const keys = (machine: StoreMachine): string =>
  [...machine.state.mvcc.range({ key: zero, rangeEnd: zero }).kvs].map((kv) => keyName(kv.key)).join('');

void t.test('applied entries survive a restart and are not applied twice (etcd 14685)', async (t) => {
  const { machine, backend, apply } = await open();
  apply(1, put('a'));
  apply(2, { leaseGrant: { ID: 7n, TTL: 60 } });
  apply(3, put('b', 7n));
  apply(4, { leaseRenew: { id: 7n } });
  apply(5, { publish: { id: '00000000000000a1', name: 'a', clientUrls: ['http://c'] } });
  const hash = machine.state.mvcc.hash();
  await machine.stop();
  const again = await open(backend);
  t.equal(again.machine.durableIndex, 5);
  t.strictSame(again.machine.state.mvcc.hash(), hash);
  t.match(again.machine.state.mvcc.leases.get(7n), { ttl: 60, renewals: 1, keys: new Set(['b']) });
  t.hasStrict(again.machine.state.members.get('00000000000000a1'), { clientUrls: ['http://c'] });
  t.equal(again.apply(4, put('z')), undefined, 'an old index is skipped');
  t.match(again.apply(6, put('c')), { result: { header: { revision: 4 } } });
  t.equal(keys(again.machine), 'abc');
  await again.machine.stop();
});

void t.test('if a batch of entries fails midway, none of it is written, and the log replays all of it', async (t) => {
  const { machine, backend, apply } = await open();
  apply(1, put('a'));
  const grant = commandCodec.encode({ leaseGrant: { ID: 7n, TTL: 60 } });
  const entries = [
    { index: 2, term: 1, data: entryCodec.encode({ session: 5n, sequence: 2, commands: [grant] }) },
    { index: 3, term: 1, data: Uint8Array.of(0xff) },
  ];
  t.throws(() => machine.apply(entries), { name: 'WireError' });
  await machine.stop();
  const again = await open(backend);
  t.equal(again.machine.durableIndex, 0);
  again.apply(1, put('a'));
  again.apply(2, { leaseGrant: { ID: 7n, TTL: 60 } });
  t.ok(again.machine.state.mvcc.leases.has(7n), 'the replayed entry is not treated as a duplicate');
  await again.machine.stop();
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
    const { machine, backend, apply } = await open();
    let calls = 0;
    RecordLog.prototype.append = function (...args) {
      if (++calls === failing) throw new RangeError('Array buffer allocation failed');
      return append.apply(this, args);
    };
    t.throws(() => commands.forEach((command, i) => apply(i + 1, command)), /halfway: Array buffer/);
    RecordLog.prototype.append = append;
    await machine.stop();
    const again = await open(backend);
    commands.forEach((command, i) => again.apply(i + 1, command));
    t.strictSame([keys(again.machine), again.machine.state.mvcc.revision], ['e', 5], `record ${failing}`);
    await again.machine.stop();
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
  const { chunks } = await sender.machine.openSnapshot();
  const { machine, backend, apply } = await open();
  await machine.restore({ index: 3, term: 1, confState: {} as never }, chunks);
  apply(4, { deleteRange: { key: b('a') } });
  apply(5, put('z'));
  apply(6, { compact: { revision: 5 } });
  while (machine.state.mvcc.compactPending) await new Promise((resolve) => setImmediate(resolve));
  t.equal(keys(machine), 'z');
  const hash = machine.state.mvcc.hash();
  await machine.stop();
  const again = await open(backend);
  t.equal(keys(again.machine), 'z', 'the deleted key stays deleted');
  t.strictSame(again.machine.state.mvcc.hash(), hash);
  await again.machine.stop();
  await sender.machine.stop();
});

void t.test('an entry that was proposed twice is applied once', async (t) => {
  const { machine, backend } = await open();
  const data = entryCodec.encode({ session: 9n, sequence: 1, commands: [commandCodec.encode(put('a'))] });
  void machine.apply([
    { index: 1, term: 1, data },
    { index: 2, term: 2, data },
  ]);
  t.strictSame([machine.state.mvcc.revision, machine.state.appliedIndex], [2, 2]);
  await machine.stop();
  const again = await open(backend);
  void again.machine.apply([{ index: 3, term: 3, data }]);
  t.equal(again.machine.state.mvcc.revision, 2, 'the duplicate is not applied after a restart either');
  await again.machine.stop();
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
  const { machine } = await open(backend);
  const entry = (index: number): AppliedEntry => {
    const data = entryCodec.encode({ session: 9n, sequence: index + 5, commands: [commandCodec.encode(put('a'))] });
    return { index, term: 1, data };
  };
  void machine.apply([1, 2, 3, 4].map(entry));
  await machine.stop();
  t.strictSame([backend.sessions, machine.state.mvcc.revision], [1, 5]);
});

void t.test(
  'the revocation of an expired lease is ignored after a change of term or a renewal (etcd PR 17425)',
  async (t) => {
    const { machine, apply } = await open();
    apply(1, { leaseGrant: { ID: 7n, TTL: 60 } }, 3);
    apply(2, { leaseRevoke: { id: 7n, expiry: { term: 3, renewals: 0 } } }, 4);
    t.ok(machine.state.mvcc.leases.has(7n), 'a revocation from term 3 is ignored in term 4');
    apply(3, { leaseRenew: { id: 7n } }, 4);
    apply(4, { leaseRevoke: { id: 7n, expiry: { term: 4, renewals: 0 } } }, 4);
    t.ok(machine.state.mvcc.leases.has(7n), 'a revocation from before the renewal is ignored');
    apply(5, { leaseRevoke: { id: 7n, expiry: { term: 4, renewals: 1 } } }, 4);
    t.notOk(machine.state.mvcc.leases.has(7n));
    t.hasStrict(apply(6, { leaseRenew: { id: 7n } }, 4), { error: { kind: 'lease-not-found' } });
    await machine.stop();
  },
);

void t.test('a NOSPACE alarm of any member makes the store refuse puts, but not deletes', async (t) => {
  const { machine, apply } = await open();
  apply(1, put('a'));
  apply(2, { alarm: { action: 1, memberID: 5n, alarm: 1 } });
  t.match(apply(3, put('b')), { error: { message: 'etcdserver: mvcc: database space exceeded' } });
  t.match(apply(4, { txn: { success: [{ requestPut: { key: b('b') } }] } }), {
    error: { message: 'etcdserver: mvcc: database space exceeded' },
  });
  t.match(apply(5, { deleteRange: { key: b('a') } }), { result: { deleted: 1 } });
  t.match(apply(6, { alarm: { action: 2, memberID: 5n, alarm: 1 } }), { result: { alarms: [{ alarm: 1 }] } });
  t.match(apply(7, put('b')), { result: Object });
  await machine.stop();
});

void t.test('a snapshot has the state at the time it was opened, and gives its receiver the same state', async (t) => {
  const { machine, apply } = await open();
  for (let i = 1; i <= 9; i++) apply(i, put(String(i)));
  apply(10, { compact: { revision: 4 } });
  const { index, chunks } = await machine.openSnapshot();
  apply(11, put('x'));
  t.equal(index, 10);
  const other = await open();
  other.apply(1, put('1'));
  const meta = { index, term: 1, confState: {} as never };
  async function* broken(): AsyncIterable<Uint8Array> {
    yield await Promise.resolve(new Uint8Array(Buffer.from('KUORUM-STORE\x00\x01\x00')));
  }
  await t.rejects(other.machine.restore(meta, broken()), /damaged/);
  t.equal(keys(other.machine), '1', 'a broken snapshot changes nothing');
  await other.machine.restore(meta, chunks);
  t.equal(keys(other.machine), '123456789');
  t.equal(other.machine.durableIndex, 10);
  other.apply(11, put('x'));
  t.strictSame(other.machine.state.mvcc.hash(), machine.state.mvcc.hash());
  await machine.stop();
  await other.machine.stop();
});

void t.test(
  'a restore sets the applied index to the snapshot’s index, even if the snapshot’s data has a lower one',
  async (t) => {
    const { machine, apply } = await open();
    apply(1, put('a'));
    const { chunks } = await machine.openSnapshot();
    const backend = new MemoryBackend();
    const other = await open(backend);
    await other.machine.restore({ index: 3, term: 2, confState: {} as never }, chunks);
    t.strictSame([other.machine.state.appliedIndex, other.machine.durableIndex], [3, 3]);
    await machine.stop();
    await other.machine.stop();
    const again = await open(backend);
    t.strictSame([again.machine.durableIndex, keys(again.machine)], [3, 'a'], 'also after a restart');
    await again.machine.stop();
  },
);

void t.test('a snapshot with data newer than its Raft index is refused, and the store stays unchanged', async (t) => {
  const { machine, apply } = await open();
  for (let i = 1; i <= 5; i++) apply(i, put(String(i)));
  const { chunks } = await machine.openSnapshot();
  const backend = new MemoryBackend();
  const other = await open(backend);
  other.apply(1, put('other'));
  const meta = { index: 4, term: 1, confState: {} as never };
  await t.rejects(other.machine.restore(meta, chunks), /the snapshot of index 4 holds a store applied up to 5/);
  await machine.stop();
  await other.machine.stop();
  const again = await open(backend);
  t.equal(keys(again.machine), 'other');
  await again.machine.stop();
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
  const { machine } = await open(new Counting());
  const { chunks } = await machine.openSnapshot();
  t.equal(held.count, 1);
  await chunks[Symbol.asyncIterator]().return?.();
  t.equal(held.count, 0);
  await machine.stop();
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
      const { machine } = await open(copy);
      this.states.push(`${machine.state.appliedIndex}:${keys(machine)}`);
      await machine.stop();
    }
  }
  const backend = new Spy();
  const { machine, apply } = await open(backend);
  for (let i = 1; i <= 9; i++) {
    apply(i, put(String(i)));
    if (i % 2 === 0) await machine.sync();
  }
  await machine.stop();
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
    const compacted = random.below(sender.machine.state.mvcc.revision + 1);
    sender.apply(20, { compact: { revision: compacted } });
    while (sender.machine.state.mvcc.compactPending) await new Promise((resolve) => setImmediate(resolve));
    const before = receiver.machine.state.mvcc.hash();
    const { chunks } = await sender.machine.openSnapshot();
    const error = await receiver.machine.restore({ index: 20, term: 1, confState: {} as never }, chunks).catch(String);
    if (own === 0) t.equal(error, undefined, `seed ${seed}`);
    else if (compacted < before.revision) {
      t.match(error, /^DataInconsistencyError: .* at revision \d+/, `seed ${seed}`);
      const again = await open(receiver.backend);
      t.strictSame(again.machine.state.mvcc.hash(), before, `seed ${seed}: the data is kept`);
      await again.machine.stop();
    }
    await sender.machine.stop();
    await receiver.machine.stop();
  }
});
