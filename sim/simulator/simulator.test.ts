import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';
import { inMacroTask } from './microtasks.ts';
import { createSimulator } from './simulator.ts';
import { hashOfRun } from './testing/hash-of-run.ts';
import type { Simulator } from './types.ts';

const b = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));

/** The outcome of a promise, readable synchronously. */
function outcomeOf<T>(promise: Promise<T>): { value?: T; error?: Error & { code?: number; sent?: boolean } } {
  const outcome: { value?: T; error?: Error } = {};
  promise.then(
    (value) => (outcome.value = value),
    (error: Error) => (outcome.error = error),
  );
  return outcome;
}

function started(seed: number, members = 3): Simulator {
  const sim = createSimulator({ seed, members });
  sim.cluster.startAll();
  if (!sim.runUntil(() => sim.cluster.leader() !== undefined, 20_000)) {
    throw new Error(`seed ${seed}: no leader; ${JSON.stringify(sim.failures)}`);
  }
  // members delay client calls until they have joined the cluster
  sim.runFor(1000);
  return sim;
}

interface RangeAnswer {
  readonly kvs: readonly { readonly value: Uint8Array }[];
}
const read = (sim: Simulator, place: number): string | undefined => {
  const found = outcomeOf(sim.client('reader').call<RangeAnswer>(place, 'KV/Range', { key: b('a') }));
  sim.runUntil(() => found.value !== undefined || found.error !== undefined, 15_000);
  return found.value === undefined ? found.error?.message : Buffer.from(found.value.kvs[0]?.value ?? []).toString();
};

void t.test('three members serve writes and a watch, and keep the writes after a power cut on all three', async (t) => {
  await inMacroTask(() => {
    const sim = started(1);
    const client = sim.client('c');
    const events: string[] = [];
    const watch = client.stream<object, { events: { kv: { value: Uint8Array } }[] }>(1, 'Watch/Watch', {
      onMessage: (message) => events.push(...message.events.map(({ kv }) => Buffer.from(kv.value).toString())),
      onEnd: (error) => events.push(`end: ${error?.message}`),
    });
    watch.send({ createRequest: { key: b('a') } });
    for (const value of ['1', '2', '3']) {
      const put = outcomeOf(client.call(0, 'KV/Put', { key: b('a'), value: b(value) }));
      t.ok(sim.runUntil(() => put.value !== undefined, 5_000));
    }
    sim.runFor(100);
    t.strictSame(events, ['1', '2', '3']);
    for (const { place } of sim.cluster.members) sim.cluster.crash(place, { kind: 'power' });
    t.equal(sim.cluster.running.length, 0);
    t.equal(read(sim, 0), 'connection refused');
    sim.cluster.startAll();
    t.ok(sim.runUntil(() => sim.cluster.leader() !== undefined, 20_000));
    t.equal(read(sim, 2), '3');
    sim.runFor(10_000);
    t.strictSame(events.slice(3), ['end: connection lost']);
    t.strictSame(sim.failures, []);
  });
});

void t.test('the cluster keeps working after its leader is killed, and that member catches up later', async (t) => {
  await inMacroTask(() => {
    const sim = started(2);
    const { cluster } = sim;
    const old = cluster.leader()!.place;
    cluster.crash(old, { kind: 'process' });
    t.ok(sim.runUntil(() => cluster.leader() !== undefined, 10_000));
    const other = cluster.leader()!.place;
    t.not(other, old);
    const put = outcomeOf(sim.client('c').call(other, 'KV/Put', { key: b('a'), value: b('new') }));
    t.ok(sim.runUntil(() => put.value !== undefined, 5_000));
    cluster.start(old);
    t.ok(sim.runUntil(() => cluster.stateOf(old)?.hash === cluster.stateOf(other)!.hash, 10_000));
    t.equal(cluster.stateOf(old)!.revision, 2);
    cluster.stop(old);
    t.ok(sim.runUntil(() => cluster.members[old]!.life === 'down', 5_000));
    t.strictSame(sim.failures, []);
  });
});

void t.test('a paused leader is replaced, and becomes a follower when it resumes', async (t) => {
  await inMacroTask(() => {
    const sim = started(3);
    const { cluster } = sim;
    const old = cluster.leader()!;
    const term = old.view!.term;
    cluster.pause(old.place);
    t.ok(sim.runUntil(() => (cluster.leader()?.view?.term ?? 0) > term, 10_000));
    t.equal(old.view!.role, 'leader', 'the paused member still considers itself the leader');
    cluster.resume(old.place);
    t.ok(sim.runUntil(() => old.view!.role === 'follower', 5_000));
    t.strictSame(sim.failures, []);
  });
});

void t.test('the smaller side of a partition does not answer, and catches up afterwards', async (t) => {
  await inMacroTask(() => {
    const sim = started(4, 5);
    const { cluster, network } = sim;
    const leader = cluster.leader()!.place;
    const minority = [leader, (leader + 1) % 5];
    const majority = [0, 1, 2, 3, 4].filter((place) => !minority.includes(place));
    network.partition(minority, majority);
    const lost = outcomeOf(sim.client('c').call(leader, 'KV/Put', { key: b('a'), value: b('lost?') }));
    t.ok(sim.runUntil(() => majority.includes(cluster.leader()?.place ?? -1), 10_000));
    const put = outcomeOf(sim.client('c').call(majority[0]!, 'KV/Put', { key: b('a'), value: b('kept') }));
    t.ok(sim.runUntil(() => put.value !== undefined, 5_000));
    t.ok(sim.runUntil(() => lost.error !== undefined, 12_000));
    network.heal();
    t.ok(
      sim.runUntil(() => new Set(cluster.members.map(({ place }) => cluster.stateOf(place)?.hash)).size === 1, 10_000),
    );
    t.strictSame(sim.failures, []);
  });
});

void t.test('a member that lags far behind gets a snapshot', async (t) => {
  await inMacroTask(() => {
    const snapshots: string[] = [];
    const sim = createSimulator({
      seed: 5,
      member: { snapshotCount: 20, catchUpEntries: 5 },
      trace: (_, who, what) => void (/the snapshot arrived/.test(what) && snapshots.push(who)),
    });
    const { cluster } = sim;
    cluster.startAll();
    sim.runUntil(() => cluster.leader() !== undefined, 10_000);
    const behind = (cluster.leader()!.place + 1) % 3;
    cluster.crash(behind);
    const client = sim.client('c');
    const place = cluster.leader()!.place;
    for (let i = 0; i < 60; i++) {
      const put = outcomeOf(client.call(place, 'KV/Put', { key: b(`k${i}`), value: b('v') }));
      sim.runUntil(() => put.value !== undefined, 5_000);
    }
    sim.runFor(15_000);
    cluster.start(behind);
    const hashes = (): number => new Set(cluster.members.map((member) => cluster.stateOf(member.place)?.hash)).size;
    t.ok(sim.runUntil(() => cluster.running.length === 3 && hashes() === 1, 20_000));
    t.ok(snapshots.length > 0);
    t.strictSame(sim.failures, []);
  });
});

void t.test(
  'the same seed gives the same trace, byte for byte, even in another process, and another seed gives another trace',
  async (t) => {
    const here = await inMacroTask(() => [hashOfRun(11), hashOfRun(11), hashOfRun(12)]);
    t.equal(here[0], here[1]);
    t.not(here[0], here[2]);
    const script = fileURLToPath(new URL('./testing/hash-of-run.ts', import.meta.url));
    const { stdout } = await promisify(execFile)(process.execPath, [script, '11']);
    t.equal(stdout.trim(), here[0]);
  },
);

void t.test('the simulator refuses to run in a microtask, where it cannot run promise callbacks', async (t) => {
  await Promise.resolve();
  const sim = createSimulator({ seed: 1 });
  await Promise.resolve().then(() => t.throws(() => sim.runFor(1), { name: 'CannotDrainError' }));
});
