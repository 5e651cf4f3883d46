/**
 * The entry point of test builds that run only the Raft core, without the store: Raft groups are driven by random
 * events (see raft/core/testing). These runs cover cases that never occur in the store: joint configurations, Raft
 * without pre-vote, and slow state machines. Each seed runs every group configuration once. These runs have no clock,
 * so they report 0 ms of simulated time.
 */
import { InvariantViolation } from '../../raft/core/testing/invariant-violation.ts';
import { randomGroupNames, runRandomGroup } from '../../raft/core/testing/random-group.ts';
import { runSeeds } from './seed-loop.ts';

runSeeds((seed) => {
  for (const name of randomGroupNames) {
    try {
      runRandomGroup(name, seed);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const kind = error instanceof InvariantViolation ? 'invariant' : 'member-failed';
      const liveness = error.message.startsWith('no progress');
      const text = `${name}: ${error.stack ?? error.message}`;
      return { simMs: 0, violation: { kind: liveness ? 'liveness' : kind, text } };
    }
  }
  return { simMs: 0 };
});
