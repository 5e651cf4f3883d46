/** A lease's remaining TTL reflects each acknowledged grant and renewal, even if the leader applies them last. */
import t from 'tap';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';
import { withPressure } from '../simulator/testing/with-pressure.ts';

const ID = 7n;
const TTL = 100;
const lagMsMax = 400;

/** Grants and renews a lease through one follower. Returns what a random member reports after each of the two. */
function reportedTtls(seed: number, lag: 'a slow disk' | 'a full buffer'): number[] {
  const members = seed % 2 === 0 ? 3 : 5;
  let pressure: ((place: number) => Promise<void> | undefined) | undefined;
  const sim = createSimulator({
    seed,
    members,
    member: { electionMs: 1000 },
    decorate: { platform: (platform, place) => withPressure(platform, () => pressure?.(place)) },
  });
  const { cluster } = sim;
  const random = sim.random('lease');
  cluster.startAll();
  sim.runUntil(() => cluster.leader() !== undefined && cluster.running.length === members, 10_000);
  sim.runFor(2000);
  const leader = cluster.leader()!;
  const follower = cluster.members.find((member) => member !== leader)!;
  const lagMs = 1 + random.below(lagMsMax);
  if (lag === 'a slow disk') leader.disk.slowSyncs(lagMs, Infinity);
  else pressure = (place) => (place === leader.place ? sim.sleep(lagMs) : undefined);

  const client = sim.client('c');
  const reported: number[] = [];
  const fillBuffer = () => client.call(follower.place, 'KV/Put', { key: Buffer.from('a') });
  const renew = () =>
    new Promise((onMessage, onEnd) => {
      client.stream(follower.place, 'Lease/LeaseKeepAlive', { onMessage, onEnd }).send({ ID });
    });
  const report = async () => {
    const { place } = cluster.members[random.below(members)]!;
    reported.push((await client.call<{ TTL: number }>(place, 'Lease/LeaseTimeToLive', { ID })).TTL);
  };
  void (async () => {
    await fillBuffer();
    await client.call(follower.place, 'Lease/LeaseGrant', { ID, TTL });
    await report();
    await sim.sleep(10_000);
    await fillBuffer();
    await renew();
    await report();
  })();
  sim.runUntil(() => reported.length === 2, 30_000);
  return reported;
}

for (const lag of ['a slow disk', 'a full buffer'] as const) {
  void t.test(`each member reports a fresh TTL if the leader has ${lag}`, async (t) => {
    for (let seed = 1; seed <= 20; seed++) {
      const reported = await inMacroTask(() => reportedTtls(seed, lag));
      t.ok(reported.length === 2 && reported.every((left) => left >= TTL - 2), `seed ${seed}: ${reported.join(', ')}`);
    }
  });
}
