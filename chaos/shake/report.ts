import { abbreviated } from '../../base/text/abbreviated.ts';
import { junitFile, xml } from '../junit.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import type { ShakeFinding, ShakePlan, ShakeResult } from '../../library/shake-types.ts';

const differencesMax = 8;

/** Returns the lines below a finding's summary. `program` is the command with which the user calls Kuorum. */
export function findingDetails({ step, differences, recording, repeat }: ShakeFinding, program: string): string[] {
  return [
    `Differences after ${step}:`,
    ...abbreviated(differences, differencesMax).map((text) => `  ${text}`),
    `Look:    ${program} replay ${shellQuote(recording)} --history`,
    `Repeat:  ${repeat}`,
  ];
}

/** Returns a sentence such as `93 of 125 cases did not run.` Undefined if all have run. */
function notRunText({ notRun, plans }: ShakeResult): string | undefined {
  return notRun === 0 ? undefined : `${notRun} of ${counted(plans.length, 'case')} did not run.`;
}

/** True if any case has passed or failed. */
export const hasTested = ({ plans }: ShakeResult): boolean =>
  plans.some(({ outcome }) => outcome === 'passed' || outcome === 'failed');

function verdictText(result: ShakeResult): string {
  const { notRun, findings, plans } = result;
  if (findings.length > 0) return `${counted(findings.length, 'finding')}${notRun > 0 ? ' so far' : ''}:`;
  if (notRun === plans.length) return 'Nothing was tested: the run ended before any case had a result.';
  if (!hasTested(result)) return 'Nothing was tested: the operator did not make the writes that trigger the faults.';
  return notRun > 0 ? `No findings in the other ${plans.length - notRun}.` : 'No findings.';
}

function seenOnce(but: string, plans: readonly ShakePlan[]): string[] {
  const lines = plans
    .slice(0, differencesMax)
    .map(({ unconfirmed, id }) => `  ${unconfirmed} (--plan ${shellQuote(id)})`);
  return lines.length === 0 ? [] : [`Seen once, but ${but}:`, ...lines];
}

export function summary(result: ShakeResult): string {
  const { notRun, warnings, findings, plans, durationMs } = result;
  const count = (outcome: ShakePlan['outcome']): number => plans.filter((each) => each.outcome === outcome).length;
  const times = plans.flatMap((each) => each.durationMs || []).sort((a, b) => a - b);
  const outcomes = (['passed', 'failed', 'not reached'] as const).filter((one) => count(one) > 0);
  const median = `${((times[times.length >> 1] ?? 0) / 1000).toFixed(1)} s`;
  const ran = `${counted(plans.length - notRun, 'case')} in ${Math.round(durationMs / 1000)} s, a median of ${median} each`;
  const unconfirmed = plans.filter((each) => each.unconfirmed !== undefined);
  return [
    notRunText(result),
    outcomes.length > 0 && `${ran}: ${outcomes.map((one) => `${count(one)} ${one}`).join(', ')}`,
    warnings.length > 0 && 'The runs without faults had warnings. Code that those runs did not reach is not tested.',
    verdictText(result),
    ...findings.map(({ text, plans: ids }, index) => `  ${index + 1}. ${text} (${counted(ids.length, 'case')})`),
    ...seenOnce(
      'not confirmed before the end',
      unconfirmed.filter(({ outcome }) => outcome === 'not run'),
    ),
    ...seenOnce(
      'not when the case ran again',
      unconfirmed.filter(({ outcome }) => outcome !== 'not run'),
    ),
  ]
    .filter(Boolean)
    .join('\n');
}

/**
 * Returns JUnit XML. Cases that did not run come first; a `notRun` property counts them. A run that was interrupted or
 * has tested nothing counts as an error, so that CI is not green.
 */
export function junitReport(result: ShakeResult, program: string, isInterrupted = false): string {
  const { notRun, warnings, findings, plans, durationMs } = result;
  const ordered = plans.toSorted((a, b) => Number(b.outcome === 'not run') - Number(a.outcome === 'not run'));
  const cases = ordered.map(({ id, text, outcome, unconfirmed, durationMs: ms }) => {
    const finding = findings.find((one) => one.plans.includes(id));
    const body = finding
      ? `<failure message="${xml(`${text}, ${finding.differences[0]}`)}">${xml([finding.plans[0] === id ? finding.text : `It has the same symptom as this case: ${finding.text}`, ...findingDetails(finding, program)].join('\n'))}</failure>`
      : outcome === 'passed'
        ? ''
        : `<skipped message="${xml(unconfirmed === undefined ? outcome : `seen once: ${unconfirmed}`)}"/>`;
    return `    <testcase classname="${id.split(':')[0]}" name="${xml(id)}" time="${ms / 1000}">${body}</testcase>`;
  });
  const errors = (isInterrupted ? ['it was interrupted'] : hasTested(result) ? [] : [verdictText(result)]).map(
    (text) => `    <testcase classname="shake" name="the run ends"><error message="${xml(text)}"/></testcase>`,
  );
  const count = (pattern: RegExp): number => plans.filter(({ outcome }) => pattern.test(outcome)).length;
  const counts = `tests="${plans.length + errors.length}" failures="${count(/failed/)}" errors="${errors.length}" skipped="${count(/^not/)}" time="${durationMs / 1000}"`;
  const properties = `    <properties><property name="notRun" value="${notRun}"/></properties>`;
  return junitFile(
    'kuorum shake',
    counts,
    [properties, ...errors, ...cases],
    [summary(result), ...warnings].join('\n'),
  );
}
