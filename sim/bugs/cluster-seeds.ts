/** The entry point of test builds that simulate a whole cluster for each seed, as `npm run sim` does. */
import { drawConfig } from '../run/run-config.ts';
import { runSeed } from '../run/run-seed.ts';
import { runSeeds } from './seed-loop.ts';

runSeeds((seed, seconds) => {
  const { violations, simMs } = runSeed(drawConfig(seed, { seconds }));
  const [violation] = violations;
  return { simMs, ...(violation && { violation: { kind: violation.kind, text: violation.text } }) };
});
