/** A member that was down during a membership change must catch up. */
import t from 'tap';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';
import type { Simulator } from '../simulator/types.ts';
import { FaultEnv } from './fault-env.ts';
import { addMember } from './member-changes.ts';
import { RunStats } from './stats.ts';
import { bytesOf } from '../../check/wire.ts';

function joins(sim: Simulator): void {
  const env = new FaultEnv(sim, new RunStats(), []);
  env.retired.add(2);
  addMember(env);
  const promoted = (): boolean => sim.cluster.members[3]?.status?.confState.voters.length === 4;
  if (!sim.runUntil(() => promoted() && !env.membershipBusy, 20_000)) throw new Error('no new member joined');
}

void t.test('a member catches up from a leader that joined during its absence', (t) =>
  inMacroTask(() => {
    const sim = createSimulator({ seed: 1, members: 3, member: { strictReconfigCheck: false } });
    const { cluster } = sim;
    cluster.startAll();
    t.ok(sim.runUntil(() => cluster.leader() !== undefined && cluster.running.length === 3, 10_000));
    sim.runFor(1000);
    cluster.crash(2);
    joins(sim);
    const client = sim.client('c');
    const targetID = BigInt(`0x${cluster.members[3]!.id}`);
    void client.call(cluster.leader()!.place, 'Maintenance/MoveLeader', { targetID });
    t.ok(
      sim.runUntil(() => cluster.leader()?.place === 3, 10_000),
      'the new member leads',
    );
    void client.call(3, 'KV/Put', { key: bytesOf('a'), value: bytesOf('1') });
    sim.runFor(1000);
    cluster.start(2);
    const applied = (): number | undefined => cluster.members[2]!.status?.applied;
    t.ok(
      sim.runUntil(() => applied() === cluster.leader()?.status?.applied, 10_000),
      `applied ${applied()}`,
    );
    t.strictSame(sim.failures, []);
    t.equal(cluster.stateOf(2)?.hash, cluster.stateOf(3)?.hash);
  }),
);
