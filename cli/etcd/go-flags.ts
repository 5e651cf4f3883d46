import { UserError } from '../../base/user-error.ts';
import { didYouMean } from '../../base/text/suggest.ts';

/** One flag of the command line. */
export interface GivenFlag {
  readonly name: string;
  readonly text: string;
}

/** Subcommands of `etcd`, which Kuorum does not support. */
const otherPrograms: ReadonlySet<string> = new Set(['gateway', 'grpc-proxy']);

/**
 * Reads a command line like Go's flag package: `-name` is `--name`, `--name=value` is `--name value`, and a boolean
 * flag is true unless `=` gives it a value:
 *
 *     --name m1 -data-dir=/d --client-cert-auth --pre-vote=false
 *
 * `typeOf` returns a flag's type, and `known` lists all flag names, for "did you mean" hints.
 * Throws a UserError that names the invalid argument.
 */
export function readGoFlags(
  args: readonly string[],
  typeOf: (name: string) => string | undefined,
  known: readonly string[] = [],
): GivenFlag[] {
  const given: GivenFlag[] = [];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i]!;
    if (i === 0 && otherPrograms.has(arg)) throw new UserError(`etcd ${arg} is not supported by Kuorum`);
    const parts = /^--?([^=-][^=]*)(?:=([^]*))?$/.exec(arg);
    if (parts === null) throw new UserError(`'${arg}' is not a valid flag`);
    const [, name = '', value] = parts;
    const type = typeOf(name);
    if (type === undefined)
      throw new UserError(`unknown option '--${name}'${didYouMean(name, known, '--')} (add --help for the options)`);
    if (value !== undefined) given.push({ name, text: value });
    else if (type === 'boolean') given.push({ name, text: 'true' });
    else if (i + 1 < args.length) given.push({ name, text: args[++i]! });
    else throw new UserError(`flag needs an argument: --${name}`);
  }
  return given;
}
