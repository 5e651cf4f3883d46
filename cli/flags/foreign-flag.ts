import { UserError } from '../../base/user-error.ts';
import type { FlagGroup } from './flag-table.ts';
import { readFlag, type Flag } from './flags.ts';

/** A flag of the upstream component that has no effect in Kuorum. */
export interface ForeignFlag {
  readonly name: string;
  readonly type: Flag['type'];
  /** why the flag has no effect; shown in the log or in the error */
  readonly why: string;
  /** the values that agree with Kuorum's behaviour. Others are refused. If absent, all values are accepted */
  readonly only?: readonly string[];
}

/** Defines several flags that have no effect, all for the reason `why`. */
export const withoutEffect = (why: string, type: ForeignFlag['type'], ...names: readonly string[]): ForeignFlag[] =>
  names.map((name) => ({ name, type, why }));

/** The flags that kube-proxy and cloud-controller-manager have in common. */
export const commonForeignFlags: readonly ForeignFlag[] = [
  ...withoutEffect('requests to the API server are not throttled', 'float', 'kube-api-burst', 'kube-api-qps'),
  ...withoutEffect('requests are always in JSON', 'text', 'kube-api-content-type'),
  ...withoutEffect(
    'this component has no feature gates or hidden metrics',
    'text',
    'feature-gates',
    'show-hidden-metrics-for-version',
  ),
  ...withoutEffect('use --log-level', 'number', 'v'),
  ...withoutEffect('use --log-level', 'text', 'vmodule', 'log-flush-frequency'),
  ...withoutEffect('use --logging-format', 'text', 'log-json-info-buffer-size', 'log-text-info-buffer-size'),
  ...withoutEffect('use --logging-format', 'boolean', 'log-json-split-stream', 'log-text-split-stream'),
];

/** A message to log later, because the logger does not exist yet while flags are parsed. */
export interface Notice {
  readonly level: 'info' | 'warn';
  readonly fields: object;
  readonly text: string;
}

/** Accepts a flag, or throws a UserError if Kuorum does not support its value. `written` is its name as typed. */
export function acceptForeignFlag(flag: ForeignFlag, written: string, text: string, notices: Notice[]): void {
  const value = readFlag({ name: written, type: flag.type }, text === '' && flag.type !== 'boolean' ? '0' : text);
  const normalized = flag.type === 'boolean' ? String(value) : text;
  if (flag.only !== undefined && !flag.only.includes(normalized)) {
    throw new UserError(`--${written}=${text} is not supported by Kuorum: ${flag.why}`);
  }
  if (flag.only === undefined) {
    notices.push({
      level: 'info',
      fields: { flag: written, value: text },
      text: `--${written} has no effect: ${flag.why}`,
    });
  }
}

const indent = 6;

/** Returns `  --name <type>` with the description below it. */
function flagLines({ name, type, fallback, choices, text }: Flag): string {
  const placeholder = type === 'boolean' ? '' : ` <${choices?.filter((each) => each !== '').join('|') ?? type}>`;
  const known = fallback === undefined || fallback === '' ? '' : ` (default ${fallback})`;
  return `  --${name}${placeholder}\n${' '.repeat(indent)}${text}${known}`;
}

/** Returns the help's section for each group of flags. */
export const groupsHelp = (groups: readonly FlagGroup[]): string =>
  groups.map(({ title, flags }) => `${title}:\n${flags.map(flagLines).join('\n')}\n`).join('\n');

/** Lists the names of upstream flags that have no effect, wrapped into lines, for the end of a help text. */
export const foreignNames = (flags: readonly ForeignFlag[]): string =>
  flags
    .map(({ name }) => `--${name}`)
    .sort()
    .join(', ')
    .replace(/(.{60,100},) /g, '$1\n  ');

/** Returns the help's two sections on upstream flags: those without effect, and those with fixed values. */
export const foreignHelp = (flags: readonly ForeignFlag[]): string => `Accepted, but without effect (the log says why):
  ${foreignNames(flags.filter(({ only }) => only === undefined))}

Accepted only with values that match Kuorum's fixed behaviour:
  ${foreignNames(flags.filter(({ only }) => only !== undefined))}`;
