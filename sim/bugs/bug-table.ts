import { bugGroups, allBugs } from './all-bugs.ts';
import type { Bug, Simulation } from './bug.ts';

/** Returns the name under which the results of the bug-free build are recorded. */
export const cleanName = (simulation: Simulation): string => `no-bug-${simulation}`;

/** The result of the simulator's latest search for one planted bug. */
export interface HuntRecord {
  readonly simulation: Simulation;
  readonly seeds: number;
  readonly simMs: number;
  readonly realMs: number;
  readonly day: string;
  /** the checker that found the bug; undefined if no seed showed it */
  readonly foundBy?: string | undefined;
  readonly text?: string | undefined;
}

const intro = `# Deliberate bugs

Planted bugs show that the checks of the [simulator](simulation.md) can fail. Each bug is a find-and-replace edit of the product's source
(\`sim/bugs\`). Only test builds contain it. Each build runs seeds 1, 2, 3, … until a check fails.

| column   | meaning                                                                                                  |
| -------- | -------------------------------------------------------------------------------------------------------- |
| etcd     | the issue or pull request of etcd that had this bug                                                      |
| run      | _cluster_: whole clusters, about 60 simulated seconds per seed; _core_: only \`raft/core\`, for features that the store never uses and states that it seldom reaches; each seed runs a dozen kinds of Raft group for 6,000 random events each |
| found by | the check that failed                                                                                    |
| seeds    | how many seeds it took                                                                                   |

\`npm run sim:bugs -- --write\` repeats the hunt and writes this page. It takes about half an hour. The counts change with the code;
\`bench/results/simulation-bugs.json\` has their dates and the messages of the checks.
One known bug of etcd is not in the table: nested transactions that bypass permissions (CVE-2026-33343) have
a test of their own in \`store/etcd/auth\`.
`;

const cell = (text: string): string => text.replaceAll('|', '\\|');

function row(bug: Bug, found: HuntRecord | undefined): string {
  const { name, what, etcd = '', notFound } = bug;
  const why = notFound === undefined ? '' : `: ${notFound}`;
  const outcome = found === undefined ? 'not tried yet' : (found.foundBy ?? `**not found** in ${found.seeds}${why}`);
  const seeds = found?.foundBy === undefined ? '' : String(found.seeds);
  return `| ${[`\`${name}\``, what, etcd, found?.simulation ?? '', outcome, seeds].map(cell).join(' | ')} |`;
}

function summary(bugs: readonly Bug[], record: Readonly<Record<string, HuntRecord>>): string {
  const found = bugs.flatMap(({ name }) => (record[name]?.foundBy === undefined ? [] : [record[name]]));
  const within = (most: number): number => found.filter(({ seeds }) => seeds <= most).length;
  const most = Math.max(0, ...found.map(({ seeds }) => seeds));
  const lines = [
    `**The simulator finds ${found.length} of ${bugs.length} bugs**: ${within(1)} with the first seed, ${within(10)} within 10 seeds, ` +
      `${within(100)} within 100, and the hardest after ${most}.`,
  ];
  for (const simulation of ['cluster', 'core'] as const) {
    const clean = record[cleanName(simulation)];
    if (clean === undefined) continue;
    const verdict = clean.foundBy === undefined ? 'clean' : `**not clean** (${clean.foundBy})`;
    lines.push(`Without a bug, seeds 1 to ${clean.seeds} of the ${simulation} runs are ${verdict}.`);
  }
  return `${lines.join('\n\n')}\n`;
}

/** Returns the page as Markdown. */
export function bugTable(record: Readonly<Record<string, HuntRecord>>): string {
  const head = '| bug | what it does | etcd | run | found by | seeds |\n| --- | --- | --- | --- | --- | ---: |';
  const groups = bugGroups.map(
    ({ title, bugs }) => `## ${title}\n\n${head}\n${bugs.map((bug) => row(bug, record[bug.name])).join('\n')}\n`,
  );
  return [intro, summary(allBugs, record), ...groups].join('\n');
}
