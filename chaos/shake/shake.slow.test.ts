/** Each fault type of `kuorum shake` exposes a bug in a sample operator. Without their bugs, the operators pass. */
import t from 'tap';
import { sharedShaker } from './testing/shared-shaker.ts';

t.setTimeout(3_600_000); // only catches a hang; busy machines are slow

const shakeOperator = sharedShaker(t);

const bugs: Readonly<Record<string, [faults: string[], symptom: string]>> = {
  'half-done': [['crash'], 'ConfigMap shop is never created'],
  'time-travel': [['old-state'], 'PersistentVolumeClaim shop-1 is deleted, although it is still needed'],
  'no-retry': [['conflict', 'refused', 'throttled'], 'Shop shop has status.size absent instead of 1'],
  'blind-retry': [['lost'], 'ConfigMap worker-* exists 2 times instead of 1'],
  'stale-cache': [['stale'], 'ConfigMap worker-* exists 2 times instead of 1'],
  'edge-triggered': [['down', 'missed'], 'ConfigMap shop exists, although it should not'],
  'two-leaders': [['second-leader'], 'ConfigMap worker-* exists 2 times instead of 1'],
};

for (const [operator, [faults, symptom]] of Object.entries(bugs)) {
  void t.test(`shake() finds the bug in ${operator} by injecting ${faults.join(', ')}`, async (t) => {
    const { findings } = await shakeOperator(operator, faults);
    const found = findings.find(({ differences }) => differences[0] === symptom);
    const types = new Set(found?.plans.map((id) => id.split(':')[0]));
    t.strictSame(
      faults.filter((fault) => !types.has(fault)),
      [],
      JSON.stringify(findings),
    );
  });
}

for (const operator of [...Object.keys(bugs).map((name) => `${name} fixed`), 'heartbeat']) {
  void t.test(`the operator "${operator}" passes all test cases of shake()`, async (t) => {
    const { findings, plans } = await shakeOperator(operator);
    t.strictSame(findings, []);
    t.ok(plans.filter(({ outcome }) => outcome === 'passed').length >= 8);
  });
}
