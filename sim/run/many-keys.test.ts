/** A member works on many keys in steps, but clients and the disk see each request as one operation. */
import t from 'tap';
import { countCalls } from '../../base/testing/effort.ts';
import type { StoreStateMachine } from '../../store/etcd/state-machine/store-state-machine.ts';
import type { MemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { RecordSegment } from '../../store/mvcc/record-segment.ts';
import type {
  DeleteRangeResponse,
  LeaseTimeToLiveResponse,
  RangeResponse,
  WatchResponse,
} from '../../wire/proto/etcd-types.ts';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';

const keys = 9000;
const all = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const deletions: Record<string, [method: string, request: object]> = {
  'a range': ['KV/DeleteRange', { ...all, prevKv: true }],
  'a transaction': ['KV/Txn', { success: [{ requestDeleteRange: all }] }],
  'a revoked lease': ['Lease/LeaseRevoke', { ID: 1n }],
};

/** Starts three members, and spreads the keys over `leases` leases. A turn of a member that deletes takes `turnMs`. */
function start(seed: number, { turnMs = 0, leases = 1 } = {}) {
  const machines: StoreStateMachine[] = [];
  const platform = (given: MemberPlatform, place: number): MemberPlatform => ({
    ...given,
    clock: {
      ...given.clock,
      soon: (action) => (machines[place]?.applying ? void given.clock.after(turnMs, action) : given.clock.soon(action)),
    },
    openRaft: (options) => {
      machines[place] = options.stateMachine as StoreStateMachine;
      return given.openRaft(options);
    },
  });
  const member = { electionMs: 1000, maxTxnOps: keys };
  const sim = createSimulator({ seed, member, segmentBytes: 1 << 20, decorate: { platform } });
  sim.cluster.startAll();
  sim.runUntil(() => sim.cluster.leader() !== undefined && sim.cluster.running.length === 3, 10_000);
  const leader = sim.cluster.leader()!;
  const client = sim.client('c');
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  const call = <Res>(method: string, request: object): Res => {
    let answer: Res | undefined;
    void client.call<Res>(leader.place, method, request).then((response) => (answer = response));
    sim.runUntil(() => answer !== undefined, 10_000);
    return answer!;
  };
  for (let id = 1; id <= leases; id++) call('Lease/LeaseGrant', { ID: BigInt(id), TTL: 1000 });
  const success = Array.from({ length: keys }, (_, i) => ({
    requestPut: {
      key: Buffer.from(`k${(i * 7919) % keys}`),
      value: Buffer.from(`${i % 50}`),
      lease: BigInt(1 + (i % leases)),
    },
  }));
  call('KV/Txn', { success });
  sim.runFor(2000);
  /** Runs until the leader has deleted all keys, and returns the most that it deleted in one event. */
  const longestStep = (): number => {
    let longest = 0;
    let before = 0;
    sim.runUntil(() => {
      const deleted = machines[leader.place]!.operations.delete;
      longest = Math.max(longest, deleted - before);
      before = deleted;
      return deleted === keys;
    }, 60_000);
    return before === keys ? longest : Infinity;
  };
  return { sim, leader, client, call, machines, longestStep };
}

for (const [name, [method, request]] of Object.entries(deletions)) {
  void t.test(`the keys of ${name} are deleted in steps, and in one revision`, (t) =>
    inMacroTask(() => {
      const { sim, leader, client, call, longestStep } = start(1, { turnMs: 20 });
      const responses: WatchResponse[] = [];
      const onMessage = (response: WatchResponse): void => void responses.push(response);
      client.stream(leader.place, 'Watch/Watch', { onMessage, onEnd() {} }).send({ createRequest: all });
      sim.runFor(100);
      const seen = new Set<string>();
      const read = async (): Promise<void> => {
        const first = { ...all, serializable: true, limit: 1 };
        const { header, count, kvs } = await client.call<RangeResponse>(leader.place, 'KV/Range', first);
        seen.add(`${header!.revision}: ${count} ${kvs.map(({ key }) => Buffer.from(key).toString()).join()}`);
      };
      for (let ms = 0; ms < 1000; ms += 10) sim.after(ms, () => void read());
      let answer: Partial<DeleteRangeResponse> = {};
      void client.call(leader.place, method, request).then((response) => (answer = response));
      t.ok(longestStep() <= keys / 2);
      sim.runFor(2000);
      t.strictSame([...seen], [`2: ${keys} k0`, '3: 0 ']);
      t.equal(answer.header?.revision, 3);
      if (name === 'a range') t.strictSame([answer.deleted, answer.prevKvs?.length], [keys, keys]);
      const names = responses[1]!.events.map(({ kv }) => Buffer.from(kv!.key).toString());
      t.equal(
        names.join(),
        Array.from({ length: keys }, (_, i) => `k${i}`)
          .sort()
          .join(),
      );
      t.equal(call<RangeResponse>('KV/Range', all).count, 0);
    }),
  );
}

void t.test('many small leases that end together are revoked in steps', (t) =>
  inMacroTask(() => {
    const { leader, client, longestStep } = start(1, { leases: 30 });
    leader.disk.slowSyncs(200, 1000);
    for (let id = 1n; id <= 30n; id++) void client.call(leader.place, 'Lease/LeaseRevoke', { ID: id });
    t.ok(longestStep() <= keys / 2);
  }),
);

void t.test('a member that crashes amid a deletion gets the same state as the others', async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    await inMacroTask(() => {
      const { sim, leader, client, call, machines } = start(seed, { turnMs: 700 });
      // this write still waits for the backend when the deletion starts
      call('KV/Put', { key: Buffer.from('a') });
      client.call(leader.place, ...Object.values(deletions)[seed % 3]!).catch(() => {});
      sim.runFor(1200 + sim.random('crash').below(1000));
      t.ok(machines[leader.place]!.applying, `seed ${seed}`);
      sim.cluster.crash(leader.place, { kind: 'process' });
      sim.cluster.start(leader.place);
      sim.runFor(30_000);
      const states = sim.cluster.members.map(({ place }) => sim.cluster.stateOf(place));
      t.strictSame(states, [states[0], states[0], states[0]]);
      t.strictSame([states[0]?.revision, sim.failures], [4, []]);
    });
  }
});

void t.test('a deletion that takes long costs neither the leader nor a lease that is kept alive', async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    await inMacroTask(() => {
      const { sim, leader, client, call, longestStep } = start(seed, { turnMs: 1500 });
      const { term } = leader.status!;
      const ids = Array.from({ length: 100 }, (_, i) => BigInt(100 + i));
      const stream = client.stream(leader.place, 'Lease/LeaseKeepAlive', { onMessage() {}, onEnd() {} });
      for (const ID of [99n, ...ids]) void client.call(leader.place, 'Lease/LeaseGrant', { ID, TTL: 3 });
      for (let ms = 1000; ms < 30_000; ms += 1000) sim.after(ms, () => ids.forEach((ID) => stream.send({ ID })));
      sim.runFor(1500);
      client.call(leader.place, 'KV/DeleteRange', all).catch(() => {});
      longestStep();
      sim.runFor(10_000);
      t.equal(leader.status!.term, term, `seed ${seed}`);
      const { leases } = call<{ leases: { ID: bigint }[] }>('Lease/LeaseLeases', {});
      t.strictSame(new Set(leases.map(({ ID }) => ID)), new Set([1n, ...ids]));
    });
  }
});

void t.test('a watcher that accepts fragments gets a large deletion as one series of them', (t) =>
  inMacroTask(() => {
    const { sim, leader, client, call } = start(1);
    const responses: WatchResponse[] = [];
    const onMessage = (response: WatchResponse): void => void (response.created || responses.push(response));
    const stream = client.stream(leader.place, 'Watch/Watch', { onMessage, onEnd() {} });
    for (const range of [all, { key: Buffer.from('k0') }]) stream.send({ createRequest: { ...range, fragment: true } });
    sim.runFor(100);
    call('KV/DeleteRange', all);
    sim.runFor(1000);
    const shown = responses.map(
      ({ watchId, events, fragment }) => `${watchId}: ${events.length}${fragment ? '…' : ''}`,
    );
    t.strictSame(shown, ['0: 5000…', '0: 4000', '1: 1']);
  }),
);

void t.test('a long response is sorted and encoded in steps, with the same result as in one step', (t) =>
  inMacroTask(() => {
    const { sim, leader, client, call, machines } = start(1);
    /** Also checks that no event calls `reader` for more than half of the records. */
    const inSteps = (request: object, reader: 'message' | 'value'): RangeResponse => {
      const answers: RangeResponse[] = [];
      let longest = 0;
      void client.call<RangeResponse>(leader.place, 'KV/Range', request).then((response) => answers.push(response));
      while (answers.length === 0 && sim.nowMs < 60_000) {
        const calls = countCalls(RecordSegment.prototype, reader, () => sim.step());
        longest = Math.max(longest, calls);
      }
      t.ok(longest <= keys / 2, `${longest} calls of ${reader}`);
      return answers[0]!;
    };
    const names = (kvs: Iterable<{ key: Uint8Array }>): string => Array.from(kvs, ({ key }) => Buffer.from(key)).join();
    const { kvs } = call<RangeResponse>('KV/Range', all);
    const byValue = kvs.toSorted((a, b) => Buffer.compare(b.value, a.value));
    const descending = { ...all, sortOrder: 2, sortTarget: 4 };
    t.equal(names(inSteps(descending, 'value').kvs), names(byValue));
    for (const more of [{}, { sortTarget: 0 }, { limit: 5 }, { limit: 5000, sortOrder: 0 }, { minModRevision: 2 }]) {
      const request = { ...descending, ...more };
      const got = inSteps(request, 'message');
      const wanted = machines[leader.place]!.state.mvcc.range(request);
      t.strictSame(
        [names(got.kvs), got.more, got.count, got.header?.revision],
        [names(wanted.kvs), wanted.more, keys, 2],
      );
    }
    const lease = call<LeaseTimeToLiveResponse>('Lease/LeaseTimeToLive', { ID: 1n, keys: true });
    t.strictSame([lease.grantedTTL, lease.keys.map((key) => Buffer.from(key)).join()], [1000, names(kvs)]);
    t.equal(names(call<DeleteRangeResponse>('KV/DeleteRange', { ...all, prevKv: true }).prevKvs), names(kvs));
  }),
);
