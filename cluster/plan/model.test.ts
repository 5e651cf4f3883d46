/**
 * Checks the five rules of docs/internals/machines.md under random commands and faults. KUORUM_SEEDS=FIRST-LAST runs
 * other seeds.
 */
import t from 'tap';
import { messageOf } from '../../base/user-error.ts';
import { ModelRun } from './testing/model-run.ts';
import type { PlantedBug } from './testing/model-world.ts';

const [first = 1, last = first] = (process.env['KUORUM_SEEDS'] ?? '1-2000').split('-').map(Number);
t.setTimeout(600_000);
Error.stackTraceLimit = 3; // most commands are refused, and capturing their stacks would take a fifth of the run time

/** Returns the first violation with its trace, or undefined. */
function firstViolation(
  from: number,
  to: number,
  planted: PlantedBug[],
  completed = new Set<string>(),
): string | undefined {
  for (let seed = from; seed <= to; seed++) {
    const run = new ModelRun(seed, planted);
    try {
      run.run();
    } catch (error) {
      return `${messageOf(error)}\nKUORUM_SEEDS=${seed} repeats this:\n${run.trace.join('\n')}`;
    }
    for (const command of run.completed) completed.add(command);
  }
  return undefined;
}

void t.test('no random sequence of commands and faults breaks a rule of docs/internals/machines.md', (t) => {
  const completed = new Set<string>();
  t.equal(firstViolation(first, last, [], completed), undefined);
  t.equal(firstViolation(7860, 7860, []), undefined, 'no violation if a half-removed machine loses its disk');
  const all = 'add choose-voters heal join promote recover remove remove-machine replace tidy up upgrade';
  if (last - first >= 1000)
    t.equal([...completed].sort().join(' '), all, 'each kind of command succeeded at least once');
  t.end();
});

const plantedFaults: Readonly<Record<PlantedBug, RegExp>> = {
  'recover asks nobody': /^rule 1: recover on \w+ went ahead although a majority/,
  'a majority obeys a recovery': /^rule 1: a healthy majority was stopped/,
  'no lease': /^rule [13]: /,
};

for (const [planted, expected] of Object.entries(plantedFaults)) {
  void t.test(`the model finds a planted bug: ${planted}`, (t) => {
    t.match(firstViolation(1, 2000, [planted as PlantedBug]) ?? 'nothing', expected);
    t.end();
  });
}
