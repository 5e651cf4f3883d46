/** A follower with a slow disk must answer within the request timeout, even if writes keep it behind the leader. */
import t from 'tap';
import { bytesOf } from '../../check/wire.ts';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';

const key = bytesOf('a');
const requests = {
  'KV/Range': { key },
  'KV/Put': { key, value: key },
  'KV/Txn': { success: [{ requestRange: { key } }] },
  'Lease/LeaseLeases': {},
  'Cluster/MemberList': { linearizable: true },
};

/** Calls a slow follower while another client writes every 100 ms. Returns the outcome of each method. */
const callSlowFollower = (seed: number, syncMs: number) =>
  inMacroTask(() => {
    const members = seed % 2 === 0 ? 3 : 5;
    // large log segments, because starting a new one takes two more syncs
    const sim = createSimulator({ seed, members, segmentBytes: 2 ** 24, member: { electionMs: 1000 } });
    const { cluster } = sim;
    cluster.startAll();
    sim.runUntil(() => cluster.leader() !== undefined && cluster.running.length === members, 10_000);
    sim.runFor(2000);
    const leader = cluster.leader()!;
    const follower = cluster.members.find((member) => member !== leader)!;
    follower.disk.slowSyncs(syncMs, Infinity);
    const writer = sim.client('writer');
    const writeFor = (durationMs: number) => {
      for (let ms = 0; ms < durationMs; ms += 100) {
        void writer.call(leader.place, 'KV/Put', requests['KV/Put']);
        sim.runFor(100);
      }
    };
    writeFor(3000 + 317 * seed);
    const outcomes: Record<string, string> = {};
    for (const [method, request] of Object.entries(requests)) {
      sim
        .client(method)
        .call(follower.place, method, request)
        .then(
          () => (outcomes[method] = 'answered'),
          (error) => (outcomes[method] = error.message),
        );
    }
    writeFor(8000);
    return outcomes;
  });

void t.test('a follower answers if two of its syncs fit into the request timeout', async (t) => {
  const allAnswered = Object.fromEntries(Object.keys(requests).map((method) => [method, 'answered']));
  for (let seed = 1; seed <= 10; seed++) {
    const syncMs = 300 * seed;
    t.strictSame(await callSlowFollower(seed, syncMs), allAnswered, `seed ${seed}, syncs of ${syncMs} ms`);
  }
});
