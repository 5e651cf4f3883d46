import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { kuorum } from '../testing/local-cluster.ts';
import { faultKindOf, faultNames } from './faults/fault-table.ts';

t.setTimeout(1_200_000); // only catches a hang; busy machines are slow

// sorted, so that the faults that need a snapshot are far apart
const faults = faultNames.toSorted().filter((name) => {
  const { hits, needs = [], replicasMin = 1 } = faultKindOf(name);
  // the recovery from an overload is judged by latency, which other tests disturb
  if (name === 'overload' || hits === 'node' || hits === 'pods') return false;
  return replicasMin <= 3 && needs.every((need) => need === 'own-cluster');
});

void t.test('each fault of three replicas happens, and the cluster keeps its guarantees', async (t) => {
  const file = join(t.testdir(), 'all.yaml');
  writeFileSync(file, JSON.stringify({ gap: '0s', faults: faults.map((fault) => ({ fault, duration: '500ms' })) }));
  const load = ['--auth', '--clients', '2', '--period', '100ms'];
  const { code, stdout, stderr } = await kuorum(['chaos', '--scenario', file, '--seed', '1', ...load], 1_100_000);
  t.equal(code, 0, `${stdout}\n${stderr}`);
  t.match(stdout, `Passed after ${faults.length} faults`);
});
