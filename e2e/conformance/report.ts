/**
 * Ginkgo's report of one test (`--ginkgo.json-report`). `ContainerHierarchyTexts` is null for the suite's setup and
 * teardown steps.
 */
interface SpecReport {
  readonly ContainerHierarchyTexts: readonly string[] | null;
  readonly LeafNodeText: string;
  readonly LeafNodeType: string;
  readonly State: string;
  /** nanoseconds */
  readonly RunTime: number;
  readonly Failure?: { readonly Message?: string; readonly Location?: { FileName?: string; LineNumber?: number } };
}

interface SuiteReport {
  readonly SpecReports: readonly SpecReport[];
}

/**
 * - `passed`
 * - `failed`: includes timeouts and panics
 * - `skipped`: the test skipped itself, because it does not apply here
 * - `container`: not run, because the test needs real containers (obstacles.ts)
 * - `unsupported`: not run, because it cannot pass here (sets.ts)
 * - `left`: not selected, or interrupted
 */
export type Outcome = 'passed' | 'failed' | 'skipped' | 'container' | 'unsupported' | 'left';

/** True if the test ran and has a result. */
export const hasRun = (outcome: Outcome): boolean =>
  outcome === 'passed' || outcome === 'failed' || outcome === 'skipped';

export interface TestOutcome {
  readonly name: string;
  readonly outcome: Outcome;
  readonly seconds?: number;
  /** set if the test ran on nodes with real containers */
  readonly containers?: true;
  /** the Git commit of Kuorum that the test ran against */
  readonly commit?: string;
  /** why the test failed, was skipped, or cannot run here */
  readonly reason?: string;
}

const reasonCharactersMax = 400;

function outcomeOf({ State, Failure }: SpecReport): Outcome {
  if (State === 'passed') return 'passed';
  // the user interrupted the run
  if (State === 'pending' || State === 'interrupted') return 'left';
  // `--timeout` ended the suite while the test still ran
  if (Failure?.Message?.startsWith('A suite timeout occurred')) return 'left';
  if (State !== 'skipped') return 'failed';
  // a test that was filtered out has the same state as one that skipped itself, but no message
  return (Failure?.Message ?? '') === '' ? 'left' : 'skipped';
}

/** Returns the reason in one line, such as `timed out … [test/e2e/apps/job.go:77]`. */
function reasonOf({ Failure }: SpecReport): string | undefined {
  const message = (Failure?.Message ?? '').replace(/\s+/g, ' ').trim();
  if (message === '') return undefined;
  const file = /test\/e2e\/.*$/.exec(Failure?.Location?.FileName ?? '')?.[0];
  const at = file === undefined ? '' : ` [${file}:${Failure?.Location?.LineNumber ?? 0}]`;
  return `${message.slice(0, reasonCharactersMax)}${at}`;
}

/**
 * Returns the report's tests that `isListed` accepts, and any failed setup or teardown, sorted by name. Throws if
 * `text` is not a report.
 */
export function parseReport(text: string, isListed: (name: string) => boolean): TestOutcome[] {
  const suites = JSON.parse(text) as unknown;
  if (!Array.isArray(suites)) throw new Error('not a report of Ginkgo: an array of suites is expected');
  const specs = (suites as SuiteReport[]).flatMap(({ SpecReports }) => SpecReports ?? []);
  const outcomes = specs.flatMap(testOutcome).filter(({ name }) => isListed(name));
  return [...outcomes, ...specs.flatMap(suiteFailure)].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Reports a failed setup or teardown. After a failed setup no test runs, so no test would show the failure. */
function suiteFailure(spec: SpecReport): TestOutcome[] {
  if (spec.LeafNodeType === 'It' || outcomeOf(spec) !== 'failed') return [];
  return [{ name: `[${spec.LeafNodeType}]`, outcome: 'failed', reason: reasonOf(spec) ?? spec.State }];
}

function testOutcome(spec: SpecReport): TestOutcome[] {
  if (spec.LeafNodeType !== 'It') return [];
  const name = [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText].filter(Boolean).join(' ');
  const outcome = outcomeOf(spec);
  if (!hasRun(outcome)) return [{ name, outcome }];
  const reason = reasonOf(spec);
  return [{ name, outcome, seconds: Number((spec.RunTime / 1e9).toFixed(1)), ...(reason !== undefined && { reason }) }];
}

export type Counts = Readonly<Record<Outcome, number>> & { readonly all: number };

export function countOutcomes(outcomes: readonly TestOutcome[]): Counts {
  const counts = {
    all: outcomes.length,
    passed: 0,
    failed: 0,
    skipped: 0,
    container: 0,
    unsupported: 0,
    left: 0,
  };
  for (const { outcome } of outcomes) counts[outcome]++;
  return counts;
}

export const areaOf = (name: string): string | undefined => /^\[([a-z-]+)\]/.exec(name)?.[1];

/** Returns a table for docs/reference/conformance.md, with a row for each group of tests. */
export function tableOf(outcomes: readonly TestOutcome[], groupOf: (name: string) => string | undefined): string[] {
  const rowOf = ([label, tests]: readonly [string, readonly TestOutcome[]]): string => {
    const { passed, failed, skipped, container, unsupported, left } = countOutcomes(tests);
    return `| ${[label, passed, failed, skipped, unsupported, container + left].join(' | ')} |`;
  };
  const groups = Map.groupBy(outcomes, ({ name }) => groupOf(name) ?? 'other');
  return [
    '| tests | passed | failed | skipped | unsupported | not run |',
    '| --- | ---: | ---: | ---: | ---: | ---: |',
    ...[...groups].map(rowOf).sort(),
    rowOf(['all', outcomes]),
  ];
}

/** Returns the summary that is checked into the repository: counts, failures, and why tests were left out. */
export function summaryOf(outcomes: readonly TestOutcome[]): object {
  const excused = outcomes.filter(({ outcome, reason }) => outcome !== 'failed' && reason !== undefined);
  const reasons = Map.groupBy(excused, ({ outcome, reason }) => `${outcome}: ${reason}`);
  return {
    commits: [...new Set(outcomes.flatMap(({ commit }) => commit ?? []))],
    counts: countOutcomes(outcomes),
    failures: outcomes.filter(({ outcome }) => outcome === 'failed').map(({ name, reason }) => ({ name, reason })),
    reasons: Object.fromEntries([...reasons].map(([reason, tests]) => [reason, tests.length])),
  };
}

/**
 * Merges the results of two runs. Tests that did not run in `now` keep their result from `earlier`, unless `now` marks
 * them as unsupported.
 */
export function mergeOutcomes(earlier: readonly TestOutcome[], now: readonly TestOutcome[]): TestOutcome[] {
  const known = new Map(earlier.map((each) => [each.name, each]));
  return now.map((each) => {
    const before = known.get(each.name);
    return before !== undefined && hasRun(before.outcome) && ['left', 'container'].includes(each.outcome)
      ? before
      : each;
  });
}
