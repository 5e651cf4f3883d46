import { objectIn } from '../../../base/json-object.ts';
import { ImageError } from '../image-error.ts';
import { readBounded, type Answer, type Http } from './http.ts';
import type { PullAuth } from './settings.ts';

const tokenBytesMax = 1024 * 1024;

export interface Challenge {
  readonly scheme: string;
  readonly parameters: Readonly<Record<string, string>>;
}

/**
 * Parses a WWW-Authenticate header with one challenge, such as `Bearer
 * realm="https://auth.example.com/token",service="example.com"` (RFC 9110, section 11.6.1).
 */
export function parseChallenge(header: string): Challenge {
  const scheme = /^\s*([A-Za-z]+)/.exec(header)?.[1]?.toLowerCase() ?? '';
  const parameters: Record<string, string> = {};
  for (const [, key = '', quoted, plain] of header.matchAll(/([A-Za-z_]+)=(?:"((?:[^"\\]|\\.)*)"|([^\s",]+))/g)) {
    parameters[key.toLowerCase()] = quoted?.replace(/\\(.)/g, '$1') ?? plain ?? '';
  }
  return { scheme, parameters };
}

/** Returns the `Authorization` header for Basic authentication; undefined if there are no credentials. */
function basicOf({ username, password, auth }: PullAuth = {}): string | undefined {
  if (username !== undefined && username !== '')
    return `Basic ${Buffer.from(`${username}:${password ?? ''}`).toString('base64')}`;
  return auth === undefined || auth === '' ? undefined : `Basic ${auth}`;
}

async function tokenIn(answer: Answer, host: string): Promise<string> {
  const body = await readBounded(answer, tokenBytesMax, `the token from ${host}`);
  if (answer.statusCode >= 500 || answer.statusCode === 429) {
    throw new ImageError('unavailable', `${host} cannot issue a token now: status ${answer.statusCode}`);
  }
  if (answer.statusCode !== 200)
    throw new ImageError('unauthorized', `${host} refuses the credentials: status ${answer.statusCode}`);
  const fields = objectIn(body.toString());
  const token = fields?.['token'] || fields?.['access_token'];
  if (typeof token !== 'string' || !/^[\x21-\x7e]+$/.test(token))
    throw new ImageError('unavailable', `the response from ${host} contains no valid token`);
  return token;
}

/** Returns the `Authorization` header for a registry's challenge (CNCF Distribution docs, "Token Authentication"). */
export async function authorizationFor(
  http: Http,
  challenge: Challenge,
  repository: string,
  auth: PullAuth | undefined,
): Promise<string | undefined> {
  const basic = basicOf(auth);
  if (challenge.scheme === 'basic') return basic;
  if (challenge.scheme !== 'bearer') return undefined;
  if (auth?.registryToken !== undefined && auth.registryToken !== '') return `Bearer ${auth.registryToken}`;
  const { realm = '', service, scope = `repository:${repository}:pull` } = challenge.parameters;
  if (!URL.canParse(realm))
    throw new ImageError('invalid', 'the challenge of the registry has no valid token URL (realm)');
  const url = new URL(realm);
  const tokenParams = { ...(service !== undefined && { service }), scope };
  if (auth?.identityToken !== undefined && auth.identityToken !== '') {
    const grant = { grant_type: 'refresh_token', refresh_token: auth.identityToken, client_id: 'kuorum' };
    return `Bearer ${await tokenIn(await http.post(url, new URLSearchParams({ ...tokenParams, ...grant })), url.host)}`;
  }
  for (const [key, value] of Object.entries(tokenParams)) url.searchParams.set(key, value);
  return `Bearer ${await tokenIn(await http.get(url, {}, new Map([[url.origin, basic]])), url.host)}`;
}
