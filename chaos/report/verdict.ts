import { abbreviated } from '../../base/text/abbreviated.ts';
import { capitalized } from '../../base/text/capitalized.ts';
import { junitFile, xml } from '../junit.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { faultText } from '../faults/fault-record.ts';
import type { FaultRunner } from '../faults/fault-runner.ts';
import { type Scenario, requiredFaults } from '../scenario/scenario.ts';
import { secondsText } from '../waits.ts';
import type { ChaosResult, Check } from './run-result.ts';

const faultsHappen = 'the faults happen';
const problemsShownMax = 5;

/** Checks that the scenario's required faults have happened. `ending` says what ended the fault phase, and when. */
export function checkFaultsHappened(
  scenario: Scenario,
  { happened, skipped }: Pick<FaultRunner, 'happened' | 'skipped'>,
  ending: { readonly what: 'the run' | 'the command'; readonly ms: number },
): Check {
  const { faults } = scenario;
  const absent = faults.filter((entry) => !happened.has(entry));
  const missed = requiredFaults(scenario).filter((entry) => !happened.has(entry));
  const problems = missed.map((entry) => {
    const reason = skipped.get(entry) ?? `${ending.what} ended too soon, after ${secondsText(ending.ms)}`;
    return `${entry.place}: ${entry.fault} never happened: ${reason}`;
  });
  if (problems.length === 0 && faults.every((entry) => entry.isExtra || !happened.has(entry))) {
    const [reason] = skipped.values();
    const advice =
      ending.what === 'the run' ? 'give it more time, such as --duration 30s' : 'the command ended too soon';
    const which = happened.size === 0 ? 'no fault' : "none of the scenario's own faults";
    problems.push(
      `${which} could be carried out in ${secondsText(ending.ms)}, so nothing was tested: ${reason ?? advice}`,
    );
  }
  const names = [...new Set(absent.map(({ fault }) => fault))].join(', ');
  const measured = problems.length === 0 && names !== '' ? `not tried: ${names}` : undefined;
  return { name: faultsHappen, outcome: problems.length === 0 ? 'passed' : 'not tried', problems, measured };
}

/**
 * Returns the run's verdict. If the run was interrupted or a required fault did not happen, checks without problems
 * count as `not tried` instead of `passed`.
 */
export function judge(
  given: readonly Check[],
  isInterrupted: boolean,
): Pick<ChaosResult, 'verdict' | 'problems' | 'checks'> {
  const isPartial = isInterrupted || given.some(({ name, outcome }) => name === faultsHappen && outcome !== 'passed');
  const checks = given.map((check): Check =>
    isPartial && check.outcome === 'passed' ? { ...check, outcome: 'not tried' } : check,
  );
  const has = (wanted: Check['outcome']): boolean => checks.some(({ outcome }) => outcome === wanted);
  const verdict = has('failed') ? 'failed' : has('not tried') ? 'incomplete' : 'passed';
  return {
    verdict: isInterrupted ? 'interrupted' : verdict,
    problems: checks.flatMap(({ problems }) => problems),
    checks,
  };
}

const marks = { passed: 'ok', failed: 'FAILED', 'not tried': 'not tried' } as const;
const indent = ' '.repeat(13);

function checkLines({ name, place, outcome, problems, measured }: Check): string[] {
  const details = abbreviated(problems, problemsShownMax);
  const remark = outcome === 'passed' ? measured : place;
  const mark = outcome === 'not tried' && problems.length > 0 ? 'INCOMPLETE' : marks[outcome];
  return [
    `  ${mark.padEnd(11)}${name}${remark === undefined ? '' : ` (${remark})`}`,
    ...details.flatMap((text) => text.split('\n')).map((line) => indent + line),
  ];
}

/** Returns the verdict, a line for each check with its problems, and the notes of the faults. */
export function verdictText({ verdict, scenario, seed, durationMs, faults, checks }: ChaosResult): string {
  const run = `${counted(faults.length, 'fault')} in ${Math.round(durationMs / 1000)} s`;
  return [
    `${capitalized(verdict)} after ${run} (--scenario ${shellQuote(scenario)} --seed ${seed})`,
    ...checks.flatMap(checkLines),
    ...faults.flatMap((record) => (record.note ? [`  ${'note'.padEnd(11)}${faultText(record)}: ${record.note}`] : [])),
  ].join('\n');
}

/** Returns JUnit XML with a test case per check. An incomplete run counts as an error, so that CI is not green. */
export function junitReport(result: ChaosResult): string {
  const interruption: Check = { name: 'the run ends', outcome: 'not tried', problems: ['it was interrupted'] };
  const checks = [...result.checks, ...(result.isInterrupted ? [interruption] : [])];
  const tagOf = ({ outcome, problems }: Check): string | undefined =>
    ({ passed: undefined, failed: 'failure', 'not tried': problems.length > 0 ? 'error' : 'skipped' })[outcome];
  const cases = checks.map((check) => {
    const tag = tagOf(check);
    const message = xml(check.problems[0]?.split('\n')[0] ?? 'not tested under all required faults');
    const body = tag === undefined ? '' : `<${tag} message="${message}">${xml(check.problems.join('\n'))}</${tag}>`;
    return `    <testcase classname="${xml(result.scenario)}" name="${xml(check.name)}">${body}</testcase>`;
  });
  const count = (tag: string): number => checks.filter((check) => tagOf(check) === tag).length;
  const counts = `tests="${checks.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}"`;
  return junitFile('kuorum chaos', `${counts} time="${result.durationMs / 1000}"`, cases, verdictText(result));
}
