/** Random runs never fill the state machine's buffer, and their stops rarely hit a snapshot. These runs do both. */
import t from 'tap';
import { bytesOf } from '../../check/wire.ts';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';
import { withPressure } from '../simulator/testing/with-pressure.ts';
import type { SimCluster, SimMember } from '../simulator/types.ts';

const seeds = 12;
/** receiving and restoring a snapshot takes fewer events than this */
const eventsMax = 100;

type End = (member: SimMember, cluster: SimCluster) => void;
const ends: Readonly<Record<string, End>> = {
  stops: ({ place }, cluster) => cluster.stop(place),
  'cannot write': ({ disk }) => disk.setFull(true),
  'cannot sync': ({ disk }) => disk.setErrors({ sync: 1 }),
};

/** Ends a follower at a random event after a snapshot begins to arrive. Throws unless it restarts and catches up. */
function run(seed: number, end: End): void {
  const pressures = new Map<number, Promise<void>>();
  const sim = createSimulator({
    seed,
    member: { snapshotCount: 5, catchUpEntries: 1, storeSyncMs: 200 },
    stopsAfterFailure: true,
    decorate: { platform: (platform, place) => withPressure(platform, () => pressures.get(place)) },
  });
  const { cluster, network } = sim;
  const random = sim.random('end');
  const until = (what: string, condition: () => boolean): void => {
    if (sim.runUntil(condition, 30_000)) return;
    throw new Error(`seed ${seed}, waiting until ${what}: ${sim.failures[0]?.error.message ?? 'timed out'}`);
  };
  cluster.startAll();
  until('there is a leader', () => cluster.leader() !== undefined && cluster.running.length === 3);
  const leader = cluster.leader()!;
  const follower = cluster.members.find((member) => member !== leader)!;
  const write = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const put = { key: bytesOf(`${sim.nowUs}`), value: new Uint8Array(500) };
      void sim.client('c').call(leader.place, 'KV/Put', put);
      sim.runFor(200);
    }
  };

  let release = (): void => {};
  if (seed % 2 === 0) pressures.set(follower.place, new Promise((resolve) => (release = resolve)));
  write(3);
  network.setLinkFaults(leader.place, follower.place, { drop: 1 });
  write(12);
  network.heal();
  until('a snapshot arrives', () => follower.disk.files().some(({ path }) => path.includes('.snap')));
  for (let left = random.below(eventsMax); left > 0; left--) sim.step();
  end(follower, cluster);
  sim.after(random.below(400), release);
  write(3);
  cluster.stop(follower.place);
  until('the follower has ended', () => follower.etcd === undefined);

  follower.disk.setFull(false);
  follower.disk.setErrors({});
  cluster.start(follower.place);
  until('it has caught up', () => follower.status?.applied === leader.status?.applied);
  until('it has all data', () => cluster.stateOf(follower.place)?.hash === cluster.stateOf(leader.place)?.hash);
}

for (const [name, end] of Object.entries(ends)) {
  void t.test(`a member that ${name} amid a snapshot starts again with all data`, (t) =>
    inMacroTask(() => {
      for (let seed = 1; seed <= seeds; seed++) t.doesNotThrow(() => run(seed, end), `seed ${seed}`);
    }),
  );
}
