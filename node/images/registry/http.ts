import { readAtMost } from '../../../base/http/read-at-most.ts';
import type { SecureContext } from 'node:tls';
import { Agent, EnvHttpProxyAgent, request, type Dispatcher } from 'undici';
import { messageOf } from '../../../base/message-of.ts';
import { trustingContext } from '../../../base/crypto/trusted-certificates.ts';
import { ImageError } from '../image-error.ts';
import { trustedAuthorities } from './authorities.ts';
import { noProxyOf, proxyFor } from './proxy-settings.ts';
import { isLoopback, type Endpoint } from './settings.ts';

/** A response. `url` is its final address, after any redirects. */
export type Answer = Dispatcher.ResponseData & { readonly url: URL };

/** The `Authorization` header for each origin. */
export type Authorizations = ReadonlyMap<string, string | undefined>;

const redirectsMax = 5;
const connectTimeoutMs = 10_000;
/** A request fails if no byte arrives for this long. */
const silenceMs = 30_000;
const redirects: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

let usualContext: SecureContext | undefined;

/** Returns the TLS context. The one without extra certificates is cached, because reading all CAs is slow. */
function contextFor({ ca, clientCertificates }: Endpoint['connection']): SecureContext {
  if (ca.length === 0 && clientCertificates.length === 0) {
    return (usualContext ??= trustingContext({ ca: trustedAuthorities() }));
  }
  return trustingContext({
    ca: [...trustedAuthorities(), ...ca],
    cert: clientCertificates.map(({ cert }) => cert),
    key: clientCertificates.map(({ key }) => key),
  });
}

/** The HTTP connections of one image pull. They use the proxies that the environment variables name. */
export class Http {
  readonly #connect: { timeout: number; secureContext: SecureContext; rejectUnauthorized: boolean };
  /** keyed by proxy URL */
  readonly #agents = new Map<string | undefined, Dispatcher>();
  readonly #allowsPlainHttp: boolean;
  readonly #origin: string;
  /** headers for the registry itself, not for targets of redirects */
  readonly #headers: Readonly<Record<string, string>>;

  constructor({ base, connection, allowsPlainHttp }: Pick<Endpoint, 'base' | 'connection' | 'allowsPlainHttp'>) {
    const { skipsVerification, headers, connectTimeoutMs: timeout = connectTimeoutMs } = connection;
    this.#connect = { timeout, secureContext: contextFor(connection), rejectUnauthorized: !skipsVerification };
    this.#allowsPlainHttp = allowsPlainHttp;
    this.#origin = base.origin;
    this.#headers = headers;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#agents.values()].map((agent) => agent.destroy()));
  }

  #agentFor(url: URL): Dispatcher {
    const proxy = proxyFor(url);
    const connect = { ...this.#connect, allowH2: false };
    // set `proxyTls` only for an HTTPS proxy. Otherwise undici would also speak TLS to a SOCKS proxy
    const proxyTls = /^https:/i.test(proxy ?? '') ? connect : undefined;
    // plain HTTP is not tunneled, because many proxies allow tunnels only to port 443
    const options = { connect, requestTls: connect, proxyTls, proxyTunnel: false };
    return this.#agents.getOrInsertComputed(proxy, () =>
      proxy === undefined
        ? new Agent({ connect })
        : new EnvHttpProxyAgent({ ...options, httpProxy: proxy, httpsProxy: '', noProxy: noProxyOf() }),
    );
  }

  async #send(
    url: URL,
    options: Pick<Dispatcher.RequestOptions, 'method' | 'body'>,
    headers: Record<string, string>,
  ): Promise<Answer> {
    if (url.protocol !== 'https:' && !(url.protocol === 'http:' && this.#allowsPlainHttp)) {
      throw new ImageError(
        'invalid',
        `refusing ${url.protocol}//${url.host}: HTTPS is required unless the registry is local or configured for plain HTTP`,
      );
    }
    const dispatcher = this.#agentFor(url);
    try {
      const answer = await request(url, {
        ...options,
        headers: { 'user-agent': 'kuorum', ...(url.origin === this.#origin && this.#headers), ...headers },
        dispatcher,
        headersTimeout: silenceMs,
        bodyTimeout: silenceMs,
      });
      return { ...answer, url };
    } catch (error) {
      throw new ImageError('unavailable', `cannot reach ${url.host}: ${reasonOf(error, url)}`, { cause: error });
    }
  }

  post(url: URL, form: URLSearchParams): Promise<Answer> {
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    return this.#send(url, { method: 'POST', body: form.toString() }, headers);
  }

  /** Sends a request and follows redirects. Each origin gets only its own credentials. */
  async get(
    url: URL,
    headers: Readonly<Record<string, string>>,
    authorizations: Authorizations,
    method: 'GET' | 'HEAD' = 'GET',
  ): Promise<Answer> {
    let target = url;
    for (let i = 0; i <= redirectsMax; i++) {
      const authorization = authorizations.get(target.origin);
      const answer = await this.#send(target, { method }, { ...headers, ...(authorization && { authorization }) });
      const { location } = answer.headers;
      if (!redirects.has(answer.statusCode) || typeof location !== 'string') return answer;
      await answer.body.dump();
      const next = URL.canParse(location, target.href) ? new URL(location, target) : undefined;
      if (next === undefined) throw new ImageError('invalid', `${target.host} redirects to a malformed address`);
      target = next;
    }
    throw new ImageError('invalid', `${url.host} redirects more than ${redirectsMax} times`);
  }
}

/** Returns the error's message, but replaces the obscure one that OpenSSL gives for a server without TLS. */
function reasonOf(error: unknown, url: URL): string {
  const text = messageOf(error);
  if (!text.includes('wrong version number')) return text;
  const advice = `. To allow plain HTTP, set \`server = "http://${url.host}"\` in its hosts.toml`;
  return `it does not use TLS${isLoopback(url) ? '' : advice}`;
}

export async function readBounded({ body }: Answer, bytesMax: number, what: string): Promise<Buffer> {
  const tooLong = (): Error => new ImageError('too-large', `${what} has more than ${bytesMax} bytes`);
  try {
    return await readAtMost(body, bytesMax, tooLong);
  } catch (error) {
    if (error instanceof ImageError) throw error;
    throw new ImageError('unavailable', `${what}: the connection broke: ${messageOf(error)}`, { cause: error });
  }
}
