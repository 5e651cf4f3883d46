import type { Test } from 'tap';
import { addAll, type Counts } from '../stats.ts';
import { resultsOf, type Sim } from './sim-program.ts';

const secondsPerSeed = 20;

/** Runs seeds 1 to `seeds` and checks that none has a violation. Returns their counters, summed. */
export async function checkSeeds(t: Test, sim: Sim, seeds: number): Promise<Counts> {
  const argv = ['--seeds', String(seeds), '--seconds', String(secondsPerSeed), '--json'];
  const results = resultsOf((await sim(...argv)).output);
  for (const { seed, violations } of results) {
    if (violations.length > 0)
      t.fail(`seed ${seed}: npm run sim -- --seed ${seed} --seconds ${secondsPerSeed} --trace`);
    for (const { kind, text } of violations) t.comment(`${kind}: ${text}`);
  }
  t.equal(results.length, seeds);
  const counts: Counts = {};
  for (const result of results) addAll(counts, result.counts);
  return counts;
}
