import { UserError } from '../../base/user-error.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { FlagValues, readFlag, type Flag, type FlagValue } from '../flags/flags.ts';
import { acceptForeignFlag, type ForeignFlag, type Notice } from '../flags/foreign-flag.ts';
import { apiserverFlags, repeatedFlags } from './apiserver-flags.ts';
import { readFeatureGates } from './feature-gates.ts';
import { foreignFlags } from './foreign-flags.ts';

export interface ApiserverSettings {
  readonly values: FlagValues;
  /** the flags on the command line */
  readonly given: ReadonlySet<string>;
  readonly notices: readonly Notice[];
  readonly asks: 'run' | 'help' | 'version';
}

interface GivenFlag {
  readonly name: string;
  readonly text: string;
}

const ownFlags = new Map<string, Flag>(apiserverFlags.map((flag) => [flag.name, flag]));
const others = new Map<string, ForeignFlag>(foreignFlags.map((flag) => [flag.name, flag]));
const special: Readonly<Record<string, Flag['type']>> = { version: 'text', help: 'boolean' };
/** Flags with one dash. The value is either attached (`-v2`) or the next argument (`-v 2`). */
const shorthands: Readonly<Record<string, string>> = { h: 'help', v: 'v' };

const typeOf = (name: string): Flag['type'] | undefined =>
  Object.hasOwn(special, name) ? special[name] : (ownFlags.get(name) ?? others.get(name))?.type;

/** Splits a flag into its name and the value after `=`. Throws a UserError if the argument is not a flag. */
function flagOf(arg: string): { name: string; value: string | undefined } {
  const short = /^-([a-zA-Z])(?:=?([^]+))?$/.exec(arg);
  if (short !== null) {
    const [, letter = '', value] = short;
    if (!Object.hasOwn(shorthands, letter)) throw new UserError(`unknown shorthand flag: '${letter}' in ${arg}`);
    return { name: shorthands[letter] ?? '', value };
  }
  const long = /^--([^=-][^=]*)(?:=([^]*))?$/.exec(arg);
  if (long === null) {
    if (arg.startsWith('-')) throw new UserError(`bad flag syntax: ${arg}`);
    throw new UserError(`"kuorum apiserver" does not take any arguments, got ${JSON.stringify(arg)}`);
  }
  // like Kubernetes, accept `_` for `-` in names
  return { name: (long[1] ?? '').replaceAll('_', '-'), value: long[2] };
}

/** Parses a command line as Go's pflag does: `--name value`, `--name=value`, `--boolean-flag`, `-v2`. */
function readLine(args: readonly string[]): GivenFlag[] {
  const given: GivenFlag[] = [];
  for (let i = 0; i < args.length; i++) {
    const { name, value } = flagOf(args[i] ?? '');
    const type = typeOf(name);
    if (type === undefined)
      throw new UserError(`unknown flag: --${name}${didYouMean(name, [...ownFlags.keys(), ...others.keys()], '--')}`);
    if (value !== undefined) given.push({ name, text: value });
    else if (type === 'boolean' || name === 'version') given.push({ name, text: 'true' });
    else if (i + 1 < args.length) given.push({ name, text: args[++i] ?? '' });
    else throw new UserError(`flag needs an argument: --${name}`);
  }
  return given;
}

/**
 * Returns a flag's value. If the flag occurs several times, lists are concatenated; for other types the last one wins.
 */
function valueOf(flag: Flag, texts: readonly string[]): FlagValue {
  if (flag.type !== 'list') return readFlag(flag, texts.at(-1) ?? '');
  if (repeatedFlags.has(flag.name)) return texts.filter((text) => text !== '');
  return texts.flatMap((text) => readFlag(flag, text) as readonly string[]);
}

function resolveFlags(flags: readonly GivenFlag[], notices: Notice[]): Pick<ApiserverSettings, 'values' | 'given'> {
  const texts = new Map<string, string[]>();
  for (const { name, text } of flags) {
    const foreign = others.get(name);
    if (foreign !== undefined) acceptForeignFlag(foreign, name, text, notices);
    if (ownFlags.has(name)) texts.getOrInsert(name, []).push(text);
  }
  const values = new Map<string, FlagValue>();
  for (const flag of apiserverFlags) {
    const written = texts.get(flag.name) ?? (flag.fallback === undefined ? undefined : [flag.fallback]);
    if (written !== undefined) values.set(flag.name, valueOf(flag, written));
  }
  return { values: new FlagValues(apiserverFlags, values), given: new Set(texts.keys()) };
}

function requireAll(given: ReadonlySet<string>): void {
  const lacking = apiserverFlags.filter(({ name, required }) => required === true && !given.has(name));
  for (const { name } of lacking) throw new UserError(`required flag --${name} is not set`);
}

/** Flags that take effect only together with another flag: a pattern for their names, and the flags that they need. */
const dependencies: readonly (readonly [dependents: RegExp, ...oneOf: string[]])[] = [
  [/^etcd-(cert|key)file$/, 'etcd-cafile'],
  [/^oidc-/, 'oidc-issuer-url'],
  [/^requestheader-/, 'requestheader-client-ca-file'],
  [/^authentication-token-webhook-/, 'authentication-token-webhook-config-file'],
  [/^authorization-webhook-/, 'authorization-webhook-config-file'],
  [/^encryption-provider-config-/, 'encryption-provider-config'],
  [/^audit-policy-file$/, 'audit-log-path', 'audit-webhook-config-file'],
  [/^audit-log-/, 'audit-log-path'],
  [/^audit-webhook-/, 'audit-webhook-config-file'],
];

function dependencyNotices(line: readonly GivenFlag[]): Notice[] {
  const set = new Set(line.filter(({ text }) => text !== '' && text !== 'false').map(({ name }) => name));
  return dependencies.flatMap(([dependents, ...oneOf]) => {
    const flags = [...set].filter((name) => dependents.test(name)).map((name) => `--${name}`);
    if (flags.length === 0 || oneOf.some((name) => set.has(name))) return [];
    return [{ level: 'warn', fields: { flags }, text: `these flags have no effect without --${oneOf.join(' or --')}` }];
  });
}

/** Reads the command line of `kuorum apiserver`. Throws a UserError that names the invalid flag. */
export function readApiserverFlags(args: readonly string[]): ApiserverSettings {
  const notices: Notice[] = [];
  const line = readLine(args);
  const asked = (name: string): boolean => line.some((flag) => flag.name === name && flag.text !== 'false');
  if (asked('help')) return { ...resolveFlags([], []), notices, asks: 'help' };
  if (asked('version')) return { ...resolveFlags([], []), notices, asks: 'version' };
  const resolved = resolveFlags(line, notices);
  requireAll(resolved.given);
  notices.push(...dependencyNotices(line), ...readFeatureGates(resolved.values.list('feature-gates')).notices);
  return { ...resolved, notices, asks: 'run' };
}
