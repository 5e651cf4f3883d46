import t from 'tap';
import { seededRandom, type Random } from '../../../base/random.ts';
import type { Entry } from '../../../raft/core/types.ts';
import type { OfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import type { StoreSink } from '../../mvcc/types.ts';
import { type LooseCommand, commandCodec, entryCodec } from '../state-machine/command.ts';
import {
  indexKey,
  jsonValue,
  leaseKey,
  leaseValue,
  metaKey,
  parseRecord,
  recordKey,
  recordValue,
} from '../state-machine/records.ts';
import { loadState } from '../state-machine/store-state.ts';
import { applyEntry, noSink } from '../state-machine/apply-entry.ts';
import { authKey } from '../state-machine/auth-records.ts';
import { compareLogAndStore, type Comparison } from './log-against-store.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const identity = { memberId: 'a', clusterId: 'c', joined: [] };

/** A member's log and store, written entry by entry. */
class Member {
  readonly backend = new MemoryBackend();
  readonly entries: Entry[] = [];
  readonly #repeats = new Map<bigint, number>();
  readonly #sink: StoreSink = {
    putRecord: (record) => void this.backend.write([{ key: recordKey(record), value: recordValue(record) }]),
    dropRecord: (record) => void this.backend.write([{ key: recordKey(record), value: undefined }]),
    putLease: (lease) => void this.backend.write([{ key: leaseKey(lease.id), value: leaseValue(lease) }]),
    dropLease: (id) => void this.backend.write([{ key: leaseKey(id), value: undefined }]),
  };
  readonly #state = loadState(this.backend, this.#sink);

  /** Appends and applies a command. `session` identifies the member that received the request. */
  async do(command: LooseCommand, session = 7n): Promise<void> {
    const sequence = this.entries.length + 2;
    const proposal = sequence + (this.#repeats.get(session) ?? 0);
    await this.#append(entryCodec.encode({ session, sequence, proposal, commands: [commandCodec.encode(command)] }));
  }

  /** Appends a retry of an earlier entry (`back` is 0 for the last entry). The store must not apply it again. */
  async repeat(back: number): Promise<void> {
    const entry = this.entries.at(-1 - back);
    if (entry === undefined) return;
    const decoded = entryCodec.decode(entry.data);
    const repeats = (this.#repeats.get(decoded.session) ?? 0) + 1;
    this.#repeats.set(decoded.session, repeats);
    await this.#append(entryCodec.encode({ ...decoded, proposal: this.entries.length + 1 + repeats }));
  }

  async #append(data: Uint8Array): Promise<void> {
    const entry: Entry = { type: 'normal', index: this.entries.length + 2, term: 1, data };
    this.entries.push(entry);
    applyEntry(await this.#state, entry);
  }

  async save(): Promise<void> {
    const { mvcc, appliedIndex, auth } = await this.#state;
    while (mvcc.compactPending) mvcc.compactStep(1000);
    const { revision, compactRevision } = mvcc;
    await this.backend.write([
      { key: metaKey, value: jsonValue({ revision, compactRevision }) },
      { key: indexKey, value: jsonValue(appliedIndex) },
      { key: authKey, value: jsonValue({ enabled: auth.enabled, revision: auth.revision }) },
    ]);
  }

  get revision(): Promise<number> {
    return this.#state.then(({ mvcc }) => mvcc.revision);
  }

  /** The result of `verify` if the log lacks its first `cut` entries. */
  async compare(cut: number): Promise<Comparison> {
    const state = await loadState(this.backend, this.#sink);
    const mark = { kind: 'snapshot', index: cut, logStart: { index: cut, term: 1 } };
    const log = { mark, entries: this.entries.slice(cut) } as unknown as OfflineLog;
    return compareLogAndStore('/store', state, log, identity);
  }

  /** The result of `verify` for an empty store, if the log begins at `mark` and is committed up to `commit`. */
  async compareUnapplied(mark: { kind: string; index: number }, commit: number): Promise<Comparison> {
    const entries = this.entries.filter(({ index }) => index > mark.index);
    const log = { mark: { ...mark, logStart: mark }, entries, hardState: { commit } } as unknown as OfflineLog;
    return compareLogAndStore('/store', await loadState(new MemoryBackend(), noSink), log, identity);
  }

  /** Corrupts one byte of the value that was written at this revision. */
  async damage(revision: number): Promise<void> {
    const key = recordKey({ modRevision: revision, sub: 0 });
    const record = parseRecord(key, (await this.backend.get(key))!);
    const value = Buffer.from(record.value);
    value[0]! ^= 1;
    await this.backend.write([{ key, value: recordValue({ ...record, value }) }]);
  }
}

const put = (key: string, value: string, more = {}) => ({ key: bytes(key), value: bytes(value), ...more });
const isAt = (key: string, modRevision: number) => ({ target: 2, result: 0, key: bytes(key), modRevision });

/** Writes like the API server: only if the object is still at the revision that was read. */
const update = (key: string, value: string, modRevision: number): LooseCommand => ({
  txn: { compare: [isAt(key, modRevision)], success: [{ requestPut: put(key, value) }], failure: [] },
});

void t.test('log against store: transactions’ values are compared, and a wrong one is reported', async (t) => {
  const member = new Member();
  for (let i = 0; i < 10; i++) await member.do(update(`o${i}`, `created ${i}`, 0));
  for (let i = 0; i < 10; i++) await member.do(update(`o${i}`, `updated ${i}`, i % 3 === 0 ? 1 : i + 2));
  await member.save();
  const sound = await member.compare(5);
  t.strictSame(sound.faults, []);
  t.match(sound.text, /entries 7 to 21 compared by the last values of 8 keys, 11 revisions one by one/);
  await member.damage(14);
  t.hasStrict((await member.compare(5)).faults, [
    { what: '"o4", which entry 16 of the log puts, has another value in the store, at revision 14' },
  ]);
});

void t.test(
  'log against store: only committed entries that continue the store give a revision to compare',
  async (t) => {
    const member = new Member();
    for (let i = 0; i < 5; i++) await member.do({ put: put('key', `value ${i}`) });
    for (let commit = 1; commit <= 6; commit++) {
      const found = await member.compareUnapplied({ kind: 'boot', index: 1 }, commit);
      t.strictSame([found.faults, found.commitRevision], [[], commit]);
      t.match(found.text, /5 more applied on top, to revision 6$/);
    }
    t.strictSame(await member.compareUnapplied({ kind: 'reset', index: 4 }, 6), {
      text: 'the member stopped while it restored a snapshot; its next start finishes the restore',
      faults: [],
      compared: false,
    });
  },
);

void t.test('log against store: deletions, ranges, nested transactions and lease revocation', async (t) => {
  const member = new Member();
  await member.do({ leaseGrant: { ID: 5n, TTL: 100 } });
  for (const key of ['a1', 'a2', 'a3', 'b']) await member.do({ put: put(key, 'first') });
  await member.do({ put: put('leased', 'x', { lease: 5n }) });
  await member.do({
    txn: {
      compare: [{ target: 0, result: 1, key: bytes('a'), rangeEnd: bytes('b'), version: 0 }],
      success: [
        { requestDeleteRange: { key: bytes('a1'), rangeEnd: bytes('a3') } },
        { requestTxn: { compare: [isAt('none', 0)], success: [{ requestPut: put('deep', 'inner') }], failure: [] } },
      ],
      failure: [{ requestPut: put('b', 'not this') }],
    },
  });
  await member.do({ leaseRevoke: { id: 5n } });
  await member.do({ put: put('b', 'last') });
  await member.save();
  const { text, faults } = await member.compare(6);
  t.strictSame(faults, []);
  t.match(text, /last values of 5 keys, 3 revisions one by one/);
  const revision = await member.revision;
  await member.damage(revision);
  t.match((await member.compare(6)).faults, [{ what: /^"b", which entry 10 of the log puts, has another value/ }]);
});

void t.test('log against store: a repeated transaction that writes nothing is not a fault', async (t) => {
  const member = new Member();
  await member.do(update('a', 'same', 0));
  await member.do({ put: put('b', 'other') });
  await member.do(update('a', 'same', 0));
  await member.save();
  t.strictSame((await member.compare(2)).faults, []);
});

void t.test('log against store: the result says so if there is nothing to compare', async (t) => {
  const member = new Member();
  await member.do({ put: put('a', '1') });
  await member.do({ deleteRange: { key: bytes('a') } });
  await member.save();
  t.match(await member.compare(2), {
    compared: false,
    faults: { length: 0 },
    text: /no applied entries to compare/,
  });
});

const names = ['a', 'b', 'c', 'd'];
/** the number of distinct values in random writes */
let valuesMax = 50;

function randomOperation(random: Random, depth: number): object {
  const key = names[random.below(names.length)]!;
  const kind = random.below(depth > 0 ? 4 : 3);
  if (kind === 3) return { requestTxn: randomTxn(random, depth - 1) };
  if (kind === 2) return { requestDeleteRange: { key: bytes(key), ...(random.below(2) && { rangeEnd: bytes('d') }) } };
  return {
    requestPut: put(
      key,
      `${random.below(valuesMax)}`,
      random.below(4) === 0 ? { lease: BigInt(1 + random.below(3)) } : {},
    ),
  };
}

/** One operation per branch, because etcd refuses transactions that write a key twice. */
const randomTxn = (random: Random, depth: number): NonNullable<LooseCommand['txn']> => ({
  compare: [{ target: 0, result: random.below(4), key: bytes(names[random.below(4)]!), version: random.below(3) }],
  success: [randomOperation(random, depth)],
  failure: random.below(2) ? [randomOperation(random, depth)] : [],
});

async function randomStep(random: Random, member: Member): Promise<void> {
  const kind = random.below(20);
  const lease = BigInt(1 + random.below(3));
  if (kind === 0) return member.do({ leaseGrant: { ID: lease, TTL: 100 } });
  if (kind === 1) return member.do({ leaseRevoke: { id: lease } });
  if (kind === 2) return member.do({ compact: { revision: Math.max(1, (await member.revision) - random.below(20)) } });
  const session = BigInt(1 + random.below(3));
  if (kind === 3) return member.repeat(random.below(4));
  if (kind < 9) return member.do({ put: put(names[random.below(4)]!, `${random.below(valuesMax)}`) }, session);
  return member.do({ txn: randomTxn(random, 2) }, session);
}

void t.test('log against store: at any truncation point, intact data passes and damage is found', async (t) => {
  const wrong: string[] = [];
  let damaged = 0;
  let found = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const member = new Member();
    for (let i = 0; i < 80; i++) await randomStep(random, member);
    await member.do({ put: put('last', 'value') });
    await member.save();
    const cut = 1 + random.below(75);
    const { faults, compared } = await member.compare(cut);
    if (faults.length > 0 || !compared) wrong.push(`seed ${seed}, cut ${cut}: ${faults[0]?.what}`);
    damaged++;
    await member.damage(await member.revision);
    const { faults: told, compared: isSure } = await member.compare(cut);
    if (told.length > 0) found++;
    else if (isSure) wrong.push(`seed ${seed}, cut ${cut}: the damage was missed`);
  }
  t.strictSame(wrong, []);
  t.ok(found > damaged * 0.9, `damage found in ${found} of ${damaged} runs; the rest had too few entries to compare`);
});

void t.test(
  'log against store: equal values and repeated entries are not reported as damage, wherever the log is truncated',
  async (t) => {
    valuesMax = 4;
    t.teardown(() => (valuesMax = 50));
    const wrong: string[] = [];
    const damage = { told: 0, missed: 0 };
    for (const seed of [54, 129, 207, 208]) {
      const random = seededRandom(seed);
      const member = new Member();
      const steps = 10 + random.below(50);
      for (let i = 0; i < steps; i++) await randomStep(random, member);
      if (random.below(2)) await member.do({ put: put('last', 'value') });
      await member.save();
      const cuts = Array.from({ length: member.entries.length - 1 }, (_, i) => i + 1);
      for (const cut of cuts) {
        const { faults } = await member.compare(cut);
        if (faults.length > 0) wrong.push(`seed ${seed}, cut ${cut}: ${faults[0]?.what}`);
      }
      await member.damage(await member.revision);
      for (const cut of cuts.filter((each) => each % 3 === 0)) {
        if ((await member.compare(cut)).faults.length > 0) damage.told++;
        else damage.missed++;
      }
    }
    t.strictSame(wrong, []);
    t.ok(damage.told > damage.missed, `damage is still reported: ${JSON.stringify(damage)}`);
  },
);

void t.test('log against store: a write that was refused for lack of a user is no fault', async (t) => {
  const member = new Member();
  const root = { user: 'root', authRevision: 3 };
  await member.do({ auth: { userAdd: { name: 'root', options: { noPassword: true } } } });
  await member.do({ auth: { userGrantRole: { user: 'root', role: 'root' } } });
  await member.do({ auth: { enable: {} } });
  for (let i = 0; i < 10; i++) await member.do({ ...root, put: put(`k${i}`, `v${i}`) });
  await member.do({ put: put('anonymous', 'refused') });
  await member.save();
  t.equal(await member.revision, 11);
  t.strictSame((await member.compare(5)).faults, [], 'while authentication is enabled');
  await member.do({ ...root, auth: { disable: {} } });
  await member.save();
  t.strictSame((await member.compare(5)).faults, [], 'after it was disabled');
});
