import { AuthError } from '../../auth/types.ts';
import { JwtTokens, jwtOptionNames, readJwtOptions } from './jwt-tokens.ts';
import { SimpleTokens, type SimpleTokensOptions } from './simple-tokens.ts';
import type { TokenProvider } from './token-provider.ts';

const noTokens: TokenProvider = {
  prefix: () => '',
  issue() {
    throw new AuthError('auth-failed');
  },
  owner: () => undefined,
  given() {},
  forget() {},
  forgetAll() {},
};

/** Parses `kind,name=value,…`; throws if the text has another form. */
function parse(text: string): { kind: string; options: Map<string, string> } {
  const [kind = '', ...parts] = text.split(',');
  const options = new Map<string, string>();
  for (const part of parts) {
    const [name = '', value, ...more] = part.split('=');
    if (value === undefined || more.length > 0 || options.has(name)) {
      throw new Error(`--auth-token: auth: invalid auth options: ${part}`);
    }
    options.set(name, value);
  }
  return { kind, options };
}

/** Returns the names of the options of --auth-token that have no effect. As in etcd, they cause no error. */
export function unknownTokenOptions(text: string): string[] {
  const { kind, options } = parse(text);
  return [...options.keys()].filter((name) => kind !== 'jwt' || !jwtOptionNames.includes(name));
}

/** Makes the token provider for --auth-token. Rejects with the reason if the option is invalid. */
export async function openTokens(text: string, simple: SimpleTokensOptions): Promise<TokenProvider> {
  const { kind, options } = parse(text);
  if (kind === 'simple') return new SimpleTokens(simple);
  if (kind === 'jwt') return new JwtTokens(await readJwtOptions(options, simple.clock));
  if (kind === '') return noTokens;
  throw new Error(`--auth-token: auth: invalid auth options: ${kind} is neither simple nor jwt`);
}
