import { counted } from '../base/text/counted.ts';
import { printable } from '../base/readable-log.ts';
import { truncated } from '../base/text/truncated.ts';
import { ageText } from './model/age.ts';
import type { EventNote } from './model/causes/cause.ts';
import { abbreviatedList } from './model/causes/cluster-view.ts';
import { plainText } from './model/log-colors.ts';
import type { Finding, Named } from './diagnosis.ts';

const eventsMax = 10;
const lineMax = 1000;
/** More findings than this with the same known cause are printed as one. */
const alikeMax = 3;
const marks = { broken: '✗', warning: '!', note: '·' } as const;

/** Truncates a line, and makes it safe to print: strings from the cluster must not inject escape sequences. */
const clean = (line: string): string =>
  printable(plainText(line.length > lineMax ? `${truncated(line, lineMax)}…` : line).replaceAll('\t', '    '));

/** Returns a heading with indented lines below it, or nothing if `lines` is empty. */
export const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${clean(line)}`)];

/** Formats the last `eventsMax` events in chronological order: `3s ago  Warning  Unhealthy  Liveness probe failed`. */
export const eventLines = (events: readonly EventNote[], nowMs: number): string[] =>
  events
    .toSorted((a, b) => a.lastAt.localeCompare(b.lastAt, 'en'))
    .slice(-eventsMax)
    .map(({ lastAt, isWarning, reason, message, count }) => {
      const text = `${message.replaceAll('\n', ' ')}${count > 1 ? ` (${count} times)` : ''}`;
      return [`${ageText(nowMs - Date.parse(lastAt))} ago`, isWarning ? 'Warning' : 'Normal', reason, text].join('  ');
    });

const pathOf = ({ kind, name }: Named): string => `${kind.toLowerCase()}/${name}`;

function affectedText(finding: Finding): string {
  const isSubject = (each: Named): boolean => each.namespace === finding.namespace && pathOf(each) === pathOf(finding);
  const others = finding.affected.filter((each) => !isSubject(each) && each.kind !== 'ReplicaSet');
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

type Paints = Readonly<Record<Finding['severity'], (line: string) => string>>;

function findingText(finding: Finding, alike: readonly Finding[], nowMs: number, paints?: Paints): string {
  const { severity, namespace, what, why, advice, field, since, isCauseKnown, events, log } = finding;
  const place = [namespace && `in ${namespace}`, since && `for ${ageText(nowMs - Date.parse(since))}`]
    .filter(Boolean)
    .join(', ');
  const facts = Object.entries({
    Why: why,
    Do: advice,
    Field: field,
    Affects: affectedText(finding),
    Also: abbreviatedList(alike.map(pathOf)),
  });
  const lines = [
    ...facts.flatMap(([label, text]) =>
      text ? `${`${label}:`.padEnd(9)}${clean(text.replaceAll(/\s*\n\s*/g, ' '))}` : [],
    ),
    ...section('Events', isCauseKnown || log?.lines.length ? [] : eventLines(events, nowMs)),
    ...section(`Log of ${log?.pod}/${log?.container}`, log?.lines ?? []),
  ];
  const title = clean(`${marks[severity]} ${pathOf(finding)} ${what}`);
  const head = paints?.[severity](title) ?? title;
  return [place === '' ? head : `${head}  (${place})`, ...lines.map((line) => `    ${line}`)].join('\n');
}

function causeKeyOf({ severity, kind, namespace, name, what, why, advice, field, isCauseKnown, log }: Finding): string {
  // remove generated pod names from the API server's error, so that findings with the same cause get the same key
  const reason = why.replaceAll(/"[^"]*"/g, (quoted) => (quoted.startsWith(`"${name}-`) ? '' : quoted));
  return [severity, kind, namespace, what, reason, advice, field, isCauseKnown && log === undefined ? '' : name].join(
    '\n',
  );
}

/** Formats findings for a terminal. `paints` may color their first lines. */
export function findingTexts(findings: readonly Finding[], nowMs: number, paints?: Paints): string[] {
  const groups = Map.groupBy(findings, causeKeyOf);
  return [...groups.values()].flatMap((group) =>
    group.length > alikeMax
      ? group.slice(0, 1).map((first) => findingText(first, group.slice(1), nowMs, paints))
      : group.map((finding) => findingText(finding, [], nowMs, paints)),
  );
}
