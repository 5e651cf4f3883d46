/** A leader must step down if its appends do not reach a majority, but not if slow disks merely delay them. */
import t from 'tap';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';
import type { SimMember, Simulator } from '../simulator/types.ts';

const seeds = Array.from({ length: 10 }, (_, i) => i + 1);

/**
 * Injects the fault, and writes 3 kB through a follower. Returns how long the write took, and how often the term
 * changed within `forMs`.
 */
const writeDuring = (
  seed: number,
  fault: (sim: Simulator, leader: SimMember, others: SimMember[]) => void,
  forMs = 20_000,
) =>
  inMacroTask(() => {
    const members = seed % 2 === 0 ? 3 : 5;
    const sim = createSimulator({ seed, members, member: { electionMs: 1000 } });
    const { cluster } = sim;
    cluster.startAll();
    sim.runUntil(() => cluster.leader() !== undefined && cluster.running.length === members, 10_000);
    sim.runFor(2000 + 137 * seed);
    const leader = cluster.leader()!;
    const others = cluster.members.filter((member) => member !== leader);
    const term = leader.status!.term;
    fault(sim, leader, others);
    const startMs = sim.nowMs;
    let tookMs = Infinity;
    sim
      .client('c')
      .call(others.at(-1)!.place, 'KV/Put', { key: Buffer.from('a'), value: Buffer.alloc(3000) })
      .then(() => (tookMs = sim.nowMs - startMs))
      .catch(() => {});
    sim.runFor(forMs);
    return { tookMs, isReplaced: cluster.leader() !== leader, terms: cluster.leader()!.status!.term - term };
  });

const loseLarge = (sim: Simulator, from: SimMember, to: readonly SimMember[]): void => {
  for (const { place } of to) sim.network.setLinkFaults(from.place, place, { messageBytesMax: 1400 });
};

void t.test('a leader whose large messages vanish is replaced, and the write is done within 5 s', async (t) => {
  for (const seed of seeds) {
    const { tookMs, isReplaced } = await writeDuring(seed, loseLarge);
    t.ok(isReplaced && tookMs < 5000, `seed ${seed}: ${tookMs} ms`);
  }
});

void t.test('a leader whose large messages vanish is not re-elected repeatedly if its peers sync slowly', async (t) => {
  const fault = (sim: Simulator, leader: SimMember, others: SimMember[]) => {
    loseLarge(sim, leader, others);
    for (const { disk } of others) disk.slowSyncs(3000, Infinity);
  };
  for (const seed of seeds) {
    const { terms } = await writeDuring(seed, fault, 120_000);
    t.ok(terms <= 4, `seed ${seed}: ${terms} terms`);
  }
});

void t.test('a leader is not replaced if only one follower misses its large messages', async (t) => {
  for (const seed of seeds) {
    const outcome = await writeDuring(seed, (sim, leader, others) => loseLarge(sim, leader, others.slice(0, 1)));
    t.hasStrict(outcome, { isReplaced: false, terms: 0 }, `seed ${seed}`);
  }
});

void t.test('a leader is not replaced while the disks of all followers are slow', async (t) => {
  for (const seed of seeds) {
    const outcome = await writeDuring(seed, (_sim, _leader, others) => {
      for (const { disk } of others) disk.slowSyncs(6000, Infinity);
    });
    t.hasStrict(outcome, { isReplaced: false, terms: 0 }, `seed ${seed}`);
  }
});

void t.test('a leader with a slow disk is not replaced if no majority has faster disks', async (t) => {
  for (const seed of seeds) {
    const outcome = await writeDuring(seed, (_sim, leader, others) => {
      for (const { disk } of [leader, ...others.slice(others.length / 2)]) disk.slowSyncs(2000, Infinity);
    });
    t.hasStrict(outcome, { isReplaced: false, terms: 0 }, `seed ${seed}`);
  }
});
