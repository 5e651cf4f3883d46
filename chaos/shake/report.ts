import { counted } from '../../base/text/counted.ts';
import { escapeText } from '../../base/text/html-page.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import type { ShakeFinding, ShakePlan, ShakeResult } from '../../library/shake-types.ts';

const differencesMax = 8;

/** The lines below a finding's sentence. `program` is how the user calls Kuorum. */
export function findingDetails({ step, differences, recording, repeat }: ShakeFinding, program: string): string[] {
  const more = differences.length - differencesMax;
  return [
    `Differences after ${step}:`,
    ...differences.slice(0, differencesMax).map((text) => `  ${text}`),
    ...(more > 0 ? [`  … and ${more} more`] : []),
    `Look:    ${program} replay ${shellQuote(recording)} --history`,
    `Repeat:  ${repeat}`,
  ];
}

export function summary({ findings, plans, durationMs }: ShakeResult): string {
  const count = (outcome: ShakePlan['outcome']): number => plans.filter((plan) => plan.outcome === outcome).length;
  const times = plans.flatMap((plan) => plan.durationMs || []).sort((a, b) => a - b);
  const outcomes = (['passed', 'failed', 'not reached', 'not run'] as const).filter((one) => count(one) > 0);
  const median = `${((times[times.length >> 1] ?? 0) / 1000).toFixed(1)} s`;
  const [left, all] = [count('not run'), counted(plans.length, 'plan')];
  const alarms = plans.filter((plan) => plan.outcome === 'not run' && plan.durationMs > 0).length;
  const open = alarms === 0 ? '' : ` to the end; ${alarms} raised an alarm that is not confirmed`;
  const rest = `${left} of ${all} did not run${open}`;
  const none = left === 0 ? 'No findings.' : `No findings so far, but ${rest}.`;
  return [
    `${left > 0 ? `${plans.length - left} of ` : ''}${all} in ${Math.round(durationMs / 1000)} s, a median of ${median} each: ${outcomes.map((one) => `${count(one)} ${one}`).join(', ')}`,
    findings.length === 0 ? none : `${counted(findings.length, 'finding')}:`,
    ...findings.map(({ text, plans: ids }, index) => `  ${index + 1}. ${text} (${counted(ids.length, 'plan')})`),
    ...(left > 0 && findings.length > 0 ? [`There may be more: ${rest}.`] : []),
  ].join('\n');
}

/** XML has no way to write control characters. */
const xml = (text: string): string => escapeText(text).replace(/[^\P{Cc}\n\t]/gu, '?');

/** Returns a test case for each plan. */
export function junitReport({ findings, plans, durationMs }: ShakeResult, program: string): string {
  const cases = plans.map(({ id, text, outcome, durationMs: ms }) => {
    const finding = findings.find((one) => one.plans.includes(id));
    const body = finding
      ? `<failure message="${xml(`${text}, ${finding.differences[0]}`)}">${xml([finding.plans[0] === id ? finding.text : `It has the same symptom as this plan: ${finding.text}`, ...findingDetails(finding, program)].join('\n'))}</failure>`
      : outcome === 'passed'
        ? ''
        : `<skipped message="${outcome}"/>`;
    return `    <testcase classname="${id.split(':')[0]}" name="${xml(id)}" time="${ms / 1000}">${body}</testcase>`;
  });
  const count = (pattern: RegExp): number => plans.filter(({ outcome }) => pattern.test(outcome)).length;
  const counts = `tests="${plans.length}" failures="${count(/failed/)}" errors="0" skipped="${count(/^not/)}" time="${durationMs / 1000}"`;
  const suite = [`  <testsuite name="kuorum shake" ${counts}>`, ...cases, '  </testsuite>'];
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...suite, '</testsuites>', ''].join('\n');
}
