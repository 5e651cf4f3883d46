import t from 'tap';
import { faultNames } from './schedule.ts';
import { checkSeeds } from './testing/check-seeds.ts';
import { buildSim } from './testing/sim-program.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow

void t.test('two hundred seeds have no violation and cover all faults', async (t) => {
  const counts = await checkSeeds(t, (await buildSim(t)).sim, 200);
  t.strictSame(
    faultNames.filter((name) => (counts[`fault ${name}`] ?? 0) === 0),
    [],
  );
});
