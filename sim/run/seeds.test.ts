/** Runs a few seeds. To run thousands, use `npm run sim -- --seeds 5000 --jobs 2`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { buildSim, resultsOf } from './testing/sim-program.ts';
import { checkSeeds } from './testing/check-seeds.ts';

const seeds = 50;

t.setTimeout(600_000); // only catches hangs; busy machines are slow
const { folder, sim } = await buildSim(t);

void t.test('seeds run without a violation, and include events such as crashes and resumed watches', async (t) => {
  const counts = await checkSeeds(t, sim, seeds);
  const consequences = ['crashes', 'terms', 'watchEvents', 'watchesResumed', 'leases ended', 'damage refused by name'];
  for (const name of consequences) t.ok((counts[name] ?? 0) > 0, `${name}: ${counts[name]}`);
});

void t.test('running a seed twice gives the same trace', async (t) => {
  for (const seed of ['3', '8']) {
    const argv = ['--seed', seed, '--seconds', '10', '--trace'];
    const first = await sim(...argv);
    const second = await sim(...argv);
    t.ok(first.output.length > 10_000, `seed ${seed} writes ${first.output.length} characters`);
    t.ok(first.output === second.output, 'both runs give the same output');
    const json = ['--seed', seed, '--seconds', '10', '--json'];
    const traced = await sim(...json);
    const plain = await sim('--jobs', '2', ...json);
    t.strictSame(
      resultsOf(traced.output).map(({ fingerprint }) => fingerprint),
      resultsOf(plain.output).map(({ fingerprint }) => fingerprint),
      'worker processes give the same fingerprints',
    );
  }
});

void t.test('the summary of a run with --jobs 2 shows which seeds ran, and the seed to continue with', async (t) => {
  const file = join(folder, 'summary.json');
  const argv = ['--from', '5', '--seeds', '3', '--seconds', '5', '--jobs', '2', '--summary'];
  t.equal((await sim(...argv, file)).code, 0);
  const summary = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
  const command = `npm run sim -- ${argv.join(' ')} summary.json`;
  t.match(
    summary,
    { command, from: 5, seeds: 3, next: 8, violations: { length: 0 } },
    'the recorded command names the summary file without its folder',
  );
  t.ok(Number(summary['simulated seconds']) >= 15);
  t.ok(Number(summary['processor seconds']) > 0);
  t.match(summary['machine'], /^\d+ x /, 'it names the CPUs, under the same key as other results');
});

void t.test('the exit code is 0 for success and 2 for wrong options', async (t) => {
  t.equal((await sim('--help')).code, 0);
  const { code, output } = await sim('--seeds', 'x');
  t.equal(code, 2);
  t.match(output, /sim: --seeds must be a whole number/);
});
