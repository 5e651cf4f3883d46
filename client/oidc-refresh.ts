import { chown, realpath, rm, stat, writeFile } from 'node:fs/promises';
import { Agent, ProxyAgent, fetch, type RequestInit } from 'undici';
import { Scalar, isMap, isSeq, parseDocument } from 'yaml';
import { decodeShape, type Decoded, type Shape } from '../base/json-shape.ts';
import { sleep } from '../base/clock.ts';
import { trustingContext } from '../base/crypto/trusted-certificates.ts';
import { mebibyte, readText } from '../base/files/read-text.ts';
import { writeWhole } from '../base/files/write-whole.ts';
import { readAtMost } from '../base/http/read-at-most.ts';
import { messageOf } from '../base/message-of.ts';
import { environmentProxy } from '../base/net/environment-proxy.ts';
import { timeoutSignal } from '../base/time/timeout.ts';

interface Tokens {
  readonly 'id-token'?: string;
  readonly 'refresh-token'?: string;
}

/** `users[].user.auth-provider.config` of a kubeconfig */
export interface OidcSettings extends Tokens {
  readonly 'idp-issuer-url'?: string;
  readonly 'idp-certificate-authority'?: string;
  readonly 'idp-certificate-authority-data'?: string;
  readonly 'client-id'?: string;
  readonly 'client-secret'?: string;
}

const fileBytesMax = 16 * mebibyte;
const timeoutMs = 30_000;
const lockTriesMax = 100;
const lockPauseMs = 50;

/** Resolves with the JSON of a successful response. */
async function askIssuer<const S extends Shape>(
  url: string,
  shape: S,
  ca: string | undefined,
  init: RequestInit = {},
): Promise<Decoded<S>> {
  const tls = { secureContext: trustingContext({ ca }) };
  const uri = environmentProxy(new URL(url));
  const dispatcher = uri === undefined ? new Agent({ connect: tls }) : new ProxyAgent({ uri, requestTls: tls });
  try {
    const { ok, status, body } = await fetch(url, { ...init, dispatcher, signal: timeoutSignal(timeoutMs) });
    const tooLong = (): Error => new Error('the answer is too long');
    const text = body === null ? '' : (await readAtMost(body, mebibyte, tooLong)).toString();
    if (!ok) throw new Error(`answered ${status}: ${text.slice(0, 200)}`);
    return decodeShape(JSON.parse(text), shape);
  } catch (error) {
    // fetch puts the actual network error in `error.cause`
    throw new Error(`${url}: ${messageOf((error as Error).cause ?? error)}`, { cause: error });
  } finally {
    await dispatcher.destroy();
  }
}

function issuerCaOf(settings: OidcSettings): string | undefined {
  const { 'idp-certificate-authority': file, 'idp-certificate-authority-data': data } = settings;
  if (data) return Buffer.from(data, 'base64').toString();
  return file ? readText(file, fileBytesMax) : undefined;
}

/** Exchanges the refresh token for new tokens (RFC 6749, section 6). */
export async function refreshTokens(settings: OidcSettings): Promise<Tokens> {
  const { 'idp-issuer-url': issuer = '', 'client-id': id = '', 'client-secret': secret = '' } = settings;
  const refreshToken = settings['refresh-token'];
  if (!refreshToken) throw new Error('the user has no valid id-token, and no refresh-token. Log in again');
  const ca = issuerCaOf(settings);
  const discovery = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { token_endpoint: endpoint } = await askIssuer(discovery, { token_endpoint: 'string' }, ca);
  if (!endpoint) throw new Error(`${discovery} names no token_endpoint`);
  const post = (more: Record<string, string>, headers: Record<string, string> = {}) => {
    const body = new URLSearchParams({ grant_type: 'refresh_token', refresh_token: refreshToken, ...more });
    return askIssuer(endpoint, { id_token: 'string', refresh_token: 'string' }, ca, { method: 'POST', headers, body });
  };
  // some issuers want the client secret in a header, others in the body. They do not say which, so try both
  const basic = Buffer.from(`${encodeURIComponent(id)}:${encodeURIComponent(secret)}`).toString('base64');
  const answer = await post({}, { authorization: `Basic ${basic}` }).catch(() =>
    post({ client_id: id, ...(secret !== '' && { client_secret: secret }) }),
  );
  if (!answer.id_token) throw new Error('the issuer sent no id_token. Log in again with the scope "openid"');
  return { 'id-token': answer.id_token, 'refresh-token': answer.refresh_token || refreshToken };
}

/** Parses a kubeconfig. `config` is the node with the user's oidc settings. */
function parseSettings(text: string, user: string) {
  const document = parseDocument(text, { schema: 'failsafe', uniqueKeys: false });
  const users = document.get('users');
  const entry = isSeq(users) ? users.items.find((item) => isMap(item) && item.get('name') === user) : undefined;
  const config = isMap(entry) ? entry.getIn(['user', 'auth-provider', 'config']) : undefined;
  if (!isMap(config)) throw new Error(`it has no oidc settings for the user "${user}"`);
  return { document, config };
}

/** Returns the user's tokens in `file`; undefined if it is unreadable, or now names another issuer or client. */
export function savedTokens(file: string, user: string, settings: OidcSettings): Tokens | undefined {
  try {
    const saved = parseSettings(readText(file, fileBytesMax), user).config.toJSON() as OidcSettings;
    if ((['idp-issuer-url', 'client-id'] as const).some((key) => saved[key] !== settings[key])) return undefined;
    return { 'id-token': saved['id-token'], 'refresh-token': saved['refresh-token'] };
  } catch {
    return undefined;
  }
}

/**
 * Returns the kubeconfig's text with the user's new tokens. Comments and other entries are preserved. All scalars are
 * parsed as strings, so that they are written back unchanged.
 */
function withTokens(text: string, user: string, tokens: Tokens): string {
  const { document, config } = parseSettings(text, user);
  for (const [key, token] of Object.entries(tokens))
    config.set(key, Object.assign(new Scalar(token), { type: 'QUOTE_DOUBLE' }));
  const style = { lineWidth: 0, indentSeq: /^ +- /m.test(text), flowCollectionPadding: false };
  const isJson = text.trimStart().startsWith('{');
  return document.toString(isJson ? { ...style, defaultStringType: 'QUOTE_DOUBLE' } : style);
}

/**
 * Takes the kubeconfig's lock. It retries, because kubectl and other programs hold the lock briefly while they write.
 */
async function takeLock(lock: string): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      return await writeFile(lock, '', { flag: 'wx', mode: 0o600 });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || tries === lockTriesMax) throw error;
      await sleep(lockPauseMs);
    }
  }
}

export async function saveTokens(file: string, user: string, tokens: Tokens): Promise<void> {
  const lock = `${file}.lock`;
  try {
    await takeLock(lock);
    try {
      const target = await realpath(file);
      const { uid, gid } = await stat(target);
      await writeWhole(target, withTokens(readText(target, fileBytesMax), user, tokens));
      // restore the owner, because a file that root replaces would belong to root
      if (process.getuid?.() === 0) await chown(target, uid, gid);
    } finally {
      await rm(lock, { force: true });
    }
  } catch (error) {
    throw new Error(`the new tokens cannot be saved in ${file}: ${messageOf(error)}`, { cause: error });
  }
}
