/**
 * `npm run side-by-side -- [--seed 1] [--runs 1] [--steps 20] [--nodes 3]`: runs the same random user actions on a
 * Kuorum cluster and on a Kubernetes cluster, to compare their controllers and schedulers. Prints where the resulting
 * states differ. Needs `npm run peers -- kubernetes`.
 */
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { print } from '../../base/print.ts';
import { compareControllers } from './compare.ts';

const { values } = scriptFlags(import.meta.url, {
  options: {
    seed: { type: 'string', default: '1' },
    runs: { type: 'string', default: '1' },
    steps: { type: 'string', default: '20' },
    nodes: { type: 'string', default: '3' },
  },
});
let found = 0;
for (let run = 0; run < Number(values.runs); run++) {
  const seed = Number(values.seed) + run;
  print(`seed ${seed}`);
  const different = await compareControllers({ seed, steps: Number(values.steps), nodes: Number(values.nodes), print });
  found += different.length;
}
print(found === 0 ? 'both clusters were in the same state after each action' : `${found} differences`);
process.exitCode = found === 0 ? 0 : 1;
