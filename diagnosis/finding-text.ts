import { counted } from '../base/text/counted.ts';
import { printable } from '../base/readable-log.ts';
import { ageText } from './model/age.ts';
import type { EventNote } from './model/causes/cause.ts';
import { abbreviatedList } from './model/causes/cluster-view.ts';
import { plainText } from './model/log-colors.ts';
import type { Finding, Named } from './diagnosis.ts';

const eventsMax = 10;
const lineMax = 1000;
const marks = { broken: '✗', warning: '!', note: '·' } as const;

/** Truncates a line, and makes it safe to print: strings from the cluster must not inject escape sequences. */
const clean = (line: string): string =>
  printable(plainText(line.length > lineMax ? `${line.slice(0, lineMax)}…` : line).replaceAll('\t', '    '));

/** Returns a heading with indented lines below it, or nothing if `lines` is empty. */
export const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${clean(line)}`)];

/** Formats the last `eventsMax` events in chronological order: `3s ago  Warning  Unhealthy  Liveness probe failed`. */
export const eventLines = (events: readonly EventNote[], nowMs: number): string[] =>
  events
    .toSorted((a, b) => a.lastAt.localeCompare(b.lastAt))
    .slice(-eventsMax)
    .map(({ lastAt, isWarning, reason, message, count }) => {
      const text = `${message.replaceAll('\n', ' ')}${count > 1 ? ` (${count} times)` : ''}`;
      return [`${ageText(nowMs - Date.parse(lastAt))} ago`, isWarning ? 'Warning' : 'Normal', reason, text].join('  ');
    });

const pathOf = ({ kind, name }: Named): string => `${kind.toLowerCase()}/${name}`;

function affectedText(finding: Finding): string {
  const others = finding.affected.filter((each) => pathOf(each) !== pathOf(finding) && each.kind !== 'ReplicaSet');
  const pods = others.filter(({ kind }) => kind === 'Pod');
  const rest = others
    .filter(({ kind }) => kind !== 'Pod')
    .map(
      (each) => pathOf(each) + (each.namespace && each.namespace !== finding.namespace ? ` in ${each.namespace}` : ''),
    );
  return [abbreviatedList(rest), pods.length > 1 ? counted(pods.length, 'pod') : pods.map(pathOf).join()]
    .filter(Boolean)
    .join(', ');
}

/** Formats a finding for a terminal. `paint` may colour the first line. */
export function findingText(finding: Finding, nowMs: number, paint = (line: string): string => line): string {
  const { severity, namespace, what, why, advice, field, since, isCauseKnown, events, log } = finding;
  const place = [namespace && `in ${namespace}`, since && `for ${ageText(nowMs - Date.parse(since))}`]
    .filter(Boolean)
    .join(', ');
  const facts = Object.entries({ Why: why, Do: advice, Field: field, Affects: affectedText(finding) });
  const lines = [
    ...facts.flatMap(([label, text]) =>
      text ? `${`${label}:`.padEnd(9)}${clean(text.replaceAll(/\s*\n\s*/g, ' '))}` : [],
    ),
    ...section('Events', isCauseKnown || log?.lines.length ? [] : eventLines(events, nowMs)),
    ...section(`Log of ${log?.pod}/${log?.container}`, log?.lines ?? []),
  ];
  const head = paint(clean(`${marks[severity]} ${pathOf(finding)} ${what}`));
  return [place === '' ? head : `${head}  (${place})`, ...lines.map((line) => `    ${line}`)].join('\n');
}
