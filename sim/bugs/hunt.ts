/**
 * Checks that the simulator finds every deliberate bug, and counts the seeds needed to find each one.
 *
 *     npm run sim:bugs -- [--bug <name or pattern>]… [--simulation cluster|core] [--max-seeds N] [--seconds S] [--missing] [--write]
 *
 * Each bug gets its own test build, which runs seeds 1, 2, 3, … until a checker sees a violation. The build without a
 * bug must pass as many seeds as it took to find the hardest bug. --write saves the results in bench/results and
 * updates the table in docs.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { format } from 'oxfmt';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { print } from '../../base/print.ts';
import { allBugs } from './all-bugs.ts';
import { defaultMaxSeeds, type Bug, type Simulation } from './bug.ts';
import { huntBug } from './hunt-bug.ts';
import { bugTable, cleanName, type HuntRecord } from './bug-table.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const recordFile = join(root, 'bench', 'results', 'simulation-bugs.json');
const tableFile = join(root, 'docs', 'internals', 'simulation-bugs.md');
const textMax = 300;

const { values } = scriptFlags(import.meta.url, {
  options: {
    bug: { type: 'string', multiple: true },
    'max-seeds': { type: 'string' },
    seconds: { type: 'string' },
    /** the simulation to use for all bugs, instead of the one that each bug specifies */
    simulation: { type: 'string' },
    /** runs only the bugs that the saved results do not list as found */
    missing: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
  },
});

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));

async function save(record: Record<string, HuntRecord>): Promise<void> {
  const known = [cleanName('cluster'), cleanName('core'), ...allBugs.map(({ name }) => name)].filter(
    (name) => record[name] !== undefined,
  );
  const ordered = Object.fromEntries(known.map((name) => [name, record[name]!]));
  writeFileSync(recordFile, `${JSON.stringify(ordered, null, 2)}\n`);
  const { code } = await format(tableFile, bugTable(ordered));
  writeFileSync(tableFile, code);
}

async function hunt(name: string, bug: Bug | undefined, simulation: Simulation, maxSeeds: number): Promise<HuntRecord> {
  const seconds = values.seconds === undefined ? undefined : Number(values.seconds);
  const { seeds, simMs, realMs, foundBy, text } = await huntBug(bug, { maxSeeds, seconds, simulation });
  const seen = `${simulation}, ${(simMs / 1000).toFixed(0)} simulated s, ${(realMs / 1000).toFixed(1)} s`;
  const what = foundBy === undefined ? 'clean' : `${foundBy}: ${(text ?? '').split('\n')[0]!.slice(0, 160)}`;
  print(`${name.padEnd(36)} ${String(seeds).padStart(5)} seeds  ${seen.padStart(36)}  ${what}`);
  const day = new Date().toISOString().slice(0, 10);
  const finding = foundBy !== undefined && { foundBy, text: text?.slice(0, textMax) };
  return { simulation, seeds, simMs, realMs, day, ...finding };
}

const only = values.simulation === undefined ? undefined : (values.simulation as Simulation);
const simulationOf = (bug: Bug): Simulation => only ?? bug.simulation ?? 'cluster';
const record = (maybeReadJson(recordFile) ?? {}) as Record<string, HuntRecord>;
const patterns = (values.bug ?? ['']).map((pattern) => new RegExp(pattern));
const wanted = allBugs.filter(
  ({ name }) =>
    patterns.some((pattern) => pattern.test(name)) && !(values.missing && record[name]?.foundBy !== undefined),
);
let failures = 0;
for (const bug of wanted) {
  const maxSeeds = Number(values['max-seeds'] ?? bug.maxSeeds ?? defaultMaxSeeds);
  const found = await hunt(bug.name, bug, simulationOf(bug), maxSeeds);
  if (found.foundBy === undefined && bug.notFound === undefined) failures++;
  record[bug.name] = found;
  if (values.write) await save(record);
}
/** The build without a bug must pass as many seeds as it took to find the hardest bug. */
for (const simulation of ['cluster', 'core'] as const) {
  const name = cleanName(simulation);
  const isWanted = values.bug === undefined || values.bug.includes(name);
  if (!isWanted || (only !== undefined && simulation !== only)) continue;
  const seeds = allBugs.map((bug) => (simulationOf(bug) === simulation ? (record[bug.name]?.seeds ?? 0) : 0));
  record[name] = await hunt(name, undefined, simulation, Number(values['max-seeds'] ?? Math.max(1, ...seeds)));
  if (values.write) await save(record);
  if (record[name].foundBy !== undefined) failures++;
}
process.exitCode = failures > 0 ? 1 : 0;
