import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { FlagValues, readFlag, type Flag, type FlagValue } from '../flags/flags.ts';
import { goBoolean } from '../../base/text/go-flag-values.ts';
import { acceptForeignFlag, type ForeignFlag, type Notice } from '../flags/foreign-flag.ts';
import { readConfigFile } from './config-file.ts';
import { etcdFlags, olderGates, olderNames } from './etcd-flags.ts';
import { readFeatureGates } from './feature-gates.ts';
import { foreignFlags } from './foreign-flags.ts';
import { readGoFlags, type GivenFlag } from './go-flags.ts';

export interface Settings {
  readonly values: FlagValues;
  /** the flags that the command line, the environment or the file sets */
  readonly given: ReadonlySet<string>;
  /** the configuration file, if the settings come from one */
  readonly file?: string;
  readonly notices: readonly Notice[];
  readonly asks: 'run' | 'help' | 'version';
}

const ownFlags = new Map<string, Flag>(etcdFlags.map((flag) => [flag.name, flag]));
const others = new Map<string, ForeignFlag>(foreignFlags.map((flag) => [flag.name, flag]));
const special: Readonly<Record<string, Flag['type']>> = {
  'config-file': 'text',
  version: 'boolean',
  help: 'boolean',
  h: 'boolean',
};
const prefix = 'ETCD_';

const currentName = (name: string): string => (Object.hasOwn(olderNames, name) ? olderNames[name]! : name);

function typeOf(name: string): Flag['type'] | undefined {
  if (Object.hasOwn(special, name)) return special[name];
  if (Object.hasOwn(olderGates, name) || name === 'debug') return 'boolean';
  const current = currentName(name);
  return (ownFlags.get(current) ?? others.get(current))?.type;
}

const environmentName = (flag: string): string => `${prefix}${flag.toUpperCase().replaceAll('-', '_')}`;
const allNames = [
  ...ownFlags.keys(),
  ...others.keys(),
  ...Object.keys(olderNames),
  ...Object.keys(olderGates),
  'config-file',
  'debug',
];
const byEnvironment: ReadonlyMap<string, string> = new Map(allNames.map((name) => [environmentName(name), name]));

type Environment = Readonly<Record<string, string | undefined>>;

/** Reads the environment. As in etcd, a variable must not set a flag that the command line also sets. */
function fromEnvironment(environment: Environment, line: readonly GivenFlag[], notices: Notice[]): GivenFlag[] {
  const onLine = new Set(line.map(({ name }) => name));
  const given: GivenFlag[] = [];
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith(prefix) || text === undefined || text === '') continue;
    const name = byEnvironment.get(variable);
    if (name === undefined) {
      notices.push({ level: 'warn', fields: { variable }, text: `unrecognized environment variable ${variable}` });
      continue;
    }
    if (onLine.has(name)) {
      throw new UserError(
        `conflicting environment variable ${variable} is shadowed by the flag --${name}: unset it, or leave the flag out`,
      );
    }
    if (text.endsWith('\r')) {
      const warning = `${variable} ends with a carriage return. Save the file that sets it with Unix line endings`;
      // an invalid value ends the program before it logs its warnings
      withErrorPrefix(warning, () => resolveFlags([{ name, text }], []));
      notices.push({ level: 'warn', fields: { variable }, text: warning });
    }
    given.push({ name, text });
  }
  return given;
}

/** Converts a legacy flag to its feature gate, `Gate=true|false`. */
function gateOf(name: string, text: string): string {
  return `${olderGates[name]}=${String(readFlag({ name, type: 'boolean' }, text))}`;
}

/** etcd replaces a 0 in these flags with the default. */
const unsetIfZero: ReadonlySet<string> = new Set([
  'max-concurrent-streams',
  'snapshot-catchup-entries',
  'snapshot-count',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
]);

/** A request must fit into one frame of the peer protocol, together with the smaller ones in its batch. */
const requestBytesMax = 63 * 1024 * 1024;

function resolveFlags(flags: readonly GivenFlag[], notices: Notice[]): { values: FlagValues; given: Set<string> } {
  const texts = new Map<string, string>();
  const gates: string[] = [];
  for (const { name, text } of flags) {
    if (Object.hasOwn(olderGates, name)) {
      gates.push(gateOf(name, text));
      notices.push({ level: 'warn', fields: { flag: name }, text: `--${name} is now --feature-gates=${gates.at(-1)}` });
      continue;
    }
    if (name === 'debug') {
      if (readFlag({ name, type: 'boolean' }, text) === true) texts.set('log-level', 'debug');
      continue;
    }
    const current = currentName(name);
    if (current !== name) {
      notices.push({ level: 'warn', fields: { flag: name }, text: `--${name} is now --${current}` });
      if (flags.some((other) => other.name === current)) {
        throw new UserError(`both --${name} and --${current} are set. Use only --${current}`);
      }
    }
    const foreign = others.get(current);
    if (foreign !== undefined) acceptForeignFlag(foreign, name, text, notices);
    else if (ownFlags.has(current)) texts.set(current, text);
  }
  if (gates.length > 0) {
    const listed = texts.get('feature-gates') ?? '';
    const named = readFeatureGates(listed);
    // as in etcd 3.6, the two forms conflict only if they set the same gate
    if (gates.some((gate) => named.has(gate.split('=')[0]!)))
      throw new UserError('--feature-gates and older --experimental- flags are both set');
    texts.set('feature-gates', [listed, ...gates].filter(Boolean).join(','));
  }
  readFeatureGates(texts.get('feature-gates') ?? '', notices);
  const values = new Map<string, FlagValue>();
  for (const flag of etcdFlags) {
    let text = texts.get(flag.name) ?? flag.fallback;
    if (text !== undefined && unsetIfZero.has(flag.name) && readFlag({ ...flag, atLeast: 0 }, text) === 0)
      text = flag.fallback;
    if (text !== undefined) values.set(flag.name, readFlag(flag, text));
  }
  if (Number(values.get('max-request-bytes')) > requestBytesMax) {
    values.set('max-request-bytes', requestBytesMax);
    const text = '--max-request-bytes is lowered to 63 MiB, because members cannot exchange larger requests';
    notices.push({ level: 'warn', fields: { flag: 'max-request-bytes' }, text });
  }
  return { values: new FlagValues(etcdFlags, values), given: new Set(texts.keys()) };
}

/**
 * Reads the settings of `kuorum etcd` from its command line and from the environment variables `ETCD_<FLAG>`. A
 * configuration file, if given, replaces both. Throws a UserError that names the invalid flag, variable or key.
 */
export function readSettings(args: readonly string[], environment: Environment): Settings {
  const notices: Notice[] = [];
  const line = readGoFlags(args, typeOf, allNames);
  const asked = (name: string): boolean => line.some((flag) => flag.name === name && goBoolean(flag.text) !== false);
  if (asked('help') || asked('h')) return { ...resolveFlags([], []), notices, asks: 'help' };
  if (asked('version')) return { ...resolveFlags([], []), notices, asks: 'version' };
  const file = line.findLast(({ name }) => name === 'config-file')?.text || environment['ETCD_CONFIG_FILE'];
  if (file === undefined || file === '') {
    return {
      ...resolveFlags([...fromEnvironment(environment, line, notices), ...line], notices),
      notices,
      asks: 'run',
    };
  }
  notices.push({
    level: 'info',
    fields: { path: file },
    text: 'using the configuration file; other flags and environment variables are ignored',
  });
  return { ...resolveFlags(readConfigFile(file, typeOf), notices), file, notices, asks: 'run' };
}
