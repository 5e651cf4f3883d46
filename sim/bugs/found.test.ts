import t from 'tap';
import { allBugs } from './all-bugs.ts';
import { huntBug } from './hunt-bug.ts';

/** Deliberate bugs that any workload exposes within a few seeds. `npm run sim:bugs` tries all bugs. */
const quick: Readonly<Record<string, RegExp>> = {
  'ack-before-fsync': /invariant/,
  'pre-vote-binds': /invariant: one vote a term/,
  // liveness fails if a member refuses its data at a start after the faults
  'tombstone-not-stored': /member-failed|check|liveness/,
  'repeated-under-a-new-number': /Linearizable/,
  'revision-split': /Atomic/,
};
const limits = { maxSeeds: 12, seconds: 30 };

void t.test('the simulator finds deliberate bugs with the expected checks', async (t) => {
  for (const [name, checker] of Object.entries(quick)) {
    const bug = allBugs.find((one) => one.name === name);
    if (bug === undefined) {
      t.fail(`there is no bug ${name}`);
      continue;
    }
    const { foundBy, seeds } = await huntBug(bug, limits);
    t.match(foundBy ?? 'nobody', checker, `${name}: ${foundBy ?? 'not found'} after ${seeds} seeds`);
  }
});

void t.test('the simulator finds nothing in a build without a deliberate bug', async (t) => {
  const { foundBy, seeds, text } = await huntBug(undefined, { maxSeeds: 2, seconds: 20 });
  t.equal(foundBy, undefined, text ?? 'nothing is found');
  t.equal(seeds, 2);
});
