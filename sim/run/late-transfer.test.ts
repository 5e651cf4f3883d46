/** A paused member resumes and receives a timeout-now message for a transfer that the leader aborted long ago. */
import t from 'tap';
import { inMacroTask } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';

const sleepMs = 4000;

void t.test('an aborted leadership transfer causes no election when its target resumes', async (t) => {
  const terms = await inMacroTask(() => {
    const sim = createSimulator({ seed: 1, members: 3, member: { electionMs: 1000 } });
    const { cluster } = sim;
    cluster.startAll();
    sim.runUntil(() => cluster.leader() !== undefined && cluster.running.length === 3, 10_000);
    sim.runFor(2000);
    const leader = cluster.leader()!;
    const target = cluster.members.find((member) => member !== leader)!;
    const before = leader.status?.term;
    cluster.pause(target.place);
    const targetID = BigInt(`0x${target.id}`);
    sim
      .client('c')
      .call(leader.place, 'Maintenance/MoveLeader', { targetID })
      .catch(() => {});
    sim.runFor(sleepMs);
    const meanwhile = cluster.leader()?.status?.term;
    cluster.resume(target.place);
    sim.runFor(sleepMs);
    return { before, meanwhile, after: cluster.leader()?.status?.term, failures: sim.failures.length };
  });
  const { before } = terms;
  t.strictSame(terms, { before, meanwhile: before, after: before, failures: 0 });
});
