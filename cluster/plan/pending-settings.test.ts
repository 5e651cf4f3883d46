import { mkdirSync } from 'node:fs';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { noteOldSettings, noteStart } from '../processes/processes.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { valuesOf } from '../state/config/config-values.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { ensurePki } from '../state/pki/cluster-pki.ts';
import { observe } from './observe.ts';
import { plan } from './plan.ts';

void t.test('a plan lists a setting as pending only while a component still uses an old value', async (t) => {
  const dataDir = t.testdir();
  const layoutWith = (seconds: number) =>
    layoutOf({ ...parseClusterConfig(`{replicas: 1, timeouts: {lease: ${seconds}s}}`, 'c'), dataDir });
  const random = seededRandom(1);
  const inUse = new Map<string, number>();
  let stored = layoutWith(5);
  mkdirSync(stored.runDir, { recursive: true });
  await ensurePki(stored, false);
  for (let round = 0; round < 40; round++) {
    const seconds = 5 + random.below(3);
    const wanted = layoutWith(seconds);
    const { notes } = plan(wanted, observe(wanted, stored));
    const isPending = [...inUse.values()].some((each) => each !== seconds);
    t.equal(notes.join().includes('(timeouts.lease)'), isPending, `round ${round}`);
    noteOldSettings(stored, valuesOf(stored.config, ['timeouts.lease']));
    stored = wanted;
    for (const component of ['front', 'replica-1'].filter(() => random.below(3) === 0)) {
      noteStart(stored, component, process.pid, 0);
      inUse.set(component, seconds);
    }
  }
});
