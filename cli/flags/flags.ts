import { Option, type Command } from 'commander';
import { parseCidr } from '../../base/net/ip-address.ts';
import { goDurationMs } from '../../base/time/go-duration.ts';
import { UserError } from '../../base/user-error.ts';
import type { KeyPair } from '../../base/crypto/key-pair.ts';
import { goBoolean, goInteger } from '../../base/text/go-flag-values.ts';

/** One flag of a component. It has the same name and meaning as in Kubernetes or etcd. */
export interface Flag {
  readonly name: string;
  /**
   * `number` is an integer, and `float` may have a fraction. `ms` is a number of milliseconds, and `duration` a string
   * such as `5s` or `100ms`. `FlagValues` returns `ms` and `duration` values in milliseconds
   */
  readonly type: 'text' | 'number' | 'float' | 'boolean' | 'list' | 'ms' | 'duration';
  readonly text: string;
  readonly fallback?: string | undefined;
  readonly required?: boolean;
  /** true if repeating the flag extends its list, as for most Kubernetes list flags. Otherwise the last value wins */
  readonly accumulates?: boolean;
  /** the minimum of a number, or of a duration in milliseconds */
  readonly atLeast?: number;
  /** the allowed strings */
  readonly choices?: readonly string[];
}

export type FlagValue = string | number | boolean | readonly string[] | undefined;

/** The flags' values by name. Each type has its own getter, and every getter throws for an unknown flag. */
export class FlagValues {
  readonly #known: ReadonlySet<string>;
  readonly #values: ReadonlyMap<string, FlagValue>;
  readonly #given: ReadonlySet<string>;

  /** `flags` are all flags of the command. `given` names those that the user set. */
  constructor(
    flags: readonly Pick<Flag, 'name'>[],
    values: ReadonlyMap<string, FlagValue>,
    given: ReadonlySet<string> = new Set(),
  ) {
    this.#known = new Set(flags.map(({ name }) => name));
    this.#values = values;
    this.#given = given;
  }

  /** Throws for an unknown name, so that a misspelt name does not look like a flag that is not set. */
  #valueOf(name: string): FlagValue {
    if (!this.#known.has(name)) throw new Error(`this command has no flag --${name}`);
    return this.#values.get(name);
  }

  isGiven(name: string): boolean {
    this.#valueOf(name);
    return this.#given.has(name);
  }

  text(name: string): string {
    return String(this.#valueOf(name) ?? '');
  }
  /** Returns undefined if the flag is empty, or has neither a value nor a default. */
  optional(name: string): string | undefined {
    const value = this.#valueOf(name);
    return value === undefined || value === '' ? undefined : String(value);
  }
  /** Returns the paths of a certificate and its key, or undefined if neither flag is set. Throws if only one is set. */
  pair(certFlag: string, keyFlag: string): KeyPair | undefined {
    const cert = this.optional(certFlag);
    const key = this.optional(keyFlag);
    if (cert !== undefined && key !== undefined) return { cert, key };
    if (cert === undefined && key === undefined) return undefined;
    throw new UserError(`--${certFlag} and --${keyFlag} must be set together`);
  }

  number(name: string): number {
    return Number(this.#valueOf(name) ?? 0);
  }
  boolean(name: string): boolean {
    return this.#valueOf(name) === true;
  }
  list(name: string): readonly string[] {
    return (this.#valueOf(name) as readonly string[] | undefined) ?? [];
  }
}

/** Returns the error for a flag's invalid value, in the words of Go's pflag. */
export const invalidArgument = (flag: string, text: string, why: string): UserError =>
  new UserError(`invalid argument "${text}" for "--${flag}" flag: ${why}`);

/** Returns the milliseconds of a duration in Go's format, such as `1h30m`. */
export function readDuration(flag: string, text: string): number {
  const ms = goDurationMs(text);
  if (ms === undefined) throw invalidArgument(flag, text, 'a duration such as 10s, 500ms or 1m30s is expected');
  return ms;
}

/** Returns `ranges`. Throws a UserError that begins with `name` if one of them is not a CIDR. */
export function checkRanges(name: string, ranges: readonly string[]): readonly string[] {
  const wrong = ranges.find((range) => parseCidr(range) === undefined);
  if (wrong !== undefined) throw new UserError(`${name}: "${wrong}" is not an IP range such as 10.244.0.0/16`);
  return ranges;
}

function readNumber(flag: string, text: string): number {
  const value = goInteger(text);
  if (value === undefined) throw invalidArgument(flag, text, 'a whole number is expected');
  return value;
}

function readFloat(flag: string, text: string): number {
  if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)) throw invalidArgument(flag, text, 'a number is expected');
  return Number(text);
}

const readers: Readonly<Record<Flag['type'], (flag: string, text: string) => FlagValue>> = {
  text: (_, text) => text,
  number: readNumber,
  float: readFloat,
  ms: readNumber,
  duration: readDuration,
  list: (_, text) =>
    text
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== ''),
  boolean(flag, text) {
    const value = goBoolean(text);
    if (value === undefined) throw invalidArgument(flag, text, 'true or false is expected');
    return value;
  },
};

/** Parses a flag's value. If it is invalid, throws a UserError that names the flag. */
export function readFlag({ name, type, choices, atLeast }: Omit<Flag, 'text'>, text: string): FlagValue {
  const value = readers[type](name, text);
  if (choices !== undefined && !choices.includes(text)) {
    throw new UserError(`--${name} must be one of ${choices.filter(Boolean).join(', ')}, not "${text}"`);
  }
  if (typeof value === 'number' && value < (atLeast ?? -Infinity)) {
    const unit = type === 'duration' && atLeast !== 0 ? 'ms' : '';
    throw new UserError(`--${name} must be at least ${atLeast}${unit}, not ${text}`);
  }
  return value;
}

/** Adds `flags` and `hidden` to a command; the help omits `hidden`. Call the returned getter after parsing. */
export function addFlags(
  command: Command,
  flags: readonly Flag[],
  hidden: readonly Pick<Flag, 'name' | 'type'>[] = [],
): () => FlagValues {
  const given = new Map<string, string>();
  const optionOf = ({ name, type, accumulates }: Pick<Flag, 'name' | 'type' | 'accumulates'>, text = ''): Option => {
    const option = new Option(`--${name} ${type === 'boolean' ? '[true|false]' : `<${type}>`}`, text);
    option.argParser((value: string) =>
      given.set(name, accumulates && given.has(name) ? `${given.get(name)},${value}` : value),
    );
    return type === 'boolean' ? option.preset('true') : option;
  };
  for (const flag of hidden) command.addOption(optionOf(flag).hideHelp());
  // keep commander from appending the defaults, because the descriptions already name them
  command.configureHelp({ optionDescription: ({ description }) => description });
  for (const flag of flags) {
    const fallback = flag.fallback === undefined ? '' : ` (default ${flag.fallback})`;
    command.addOption(optionOf(flag, `${flag.text}${fallback}`));
  }
  return () => {
    const values = new Map<string, FlagValue>();
    for (const flag of flags) {
      const text = given.get(flag.name) ?? flag.fallback;
      if (text !== undefined) values.set(flag.name, readFlag(flag, text));
      else if (flag.required === true) throw new UserError(`required flag --${flag.name} is not set`);
    }
    for (const flag of hidden) {
      const text = given.get(flag.name);
      if (text !== undefined) values.set(flag.name, text);
    }
    return new FlagValues([...flags, ...hidden], values, new Set(given.keys()));
  };
}
