import type { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';
import { newUnauthorized } from '../../api/meta/status.ts';
import { percentDecoded } from '../../base/http/percent-decoded.ts';
import type { Authenticator } from './authenticator.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';
import { authoritiesOf, chainsTo } from './certificate-chain.ts';
import { headerValues } from './header-values.ts';
import { commonNameOf, isForClients } from './x509-authenticator.ts';

/** A front proxy that authenticates users and names them in headers, as configured by `--requestheader-…`. */
export interface RequestHeaderSettings {
  /** the CA that signs the proxy's certificate, in PEM */
  readonly clientCa: string;
  /** the allowed common names of the proxy's certificate; empty allows all */
  readonly allowedNames: readonly string[];
  /** for example X-Remote-User */
  readonly usernameHeaders: readonly string[];
  /** for example X-Remote-Uid */
  readonly uidHeaders: readonly string[];
  /** for example X-Remote-Group */
  readonly groupHeaders: readonly string[];
  /** for example X-Remote-Extra- */
  readonly extraHeaderPrefixes: readonly string[];
}

const lower = (names: readonly string[]): string[] => names.map((name) => name.trim().toLowerCase());

/**
 * Returns a stage that removes the identity headers after authentication.
 * Otherwise we would forward them to extension API servers, which trust our requests.
 * Returns undefined if all configured headers start with `X-Remote-`, because those are never forwarded.
 */
export function stripIdentityHeaders(settings: RequestHeaderSettings): Stage | undefined {
  const names = lower([...settings.usernameHeaders, ...settings.uidHeaders, ...settings.groupHeaders]);
  const prefixes = [...names.map((name) => `${name}\n`), ...lower(settings.extraHeaderPrefixes)].filter(
    (prefix) => !prefix.startsWith('x-remote-'),
  );
  if (prefixes.length === 0) return undefined;
  return async (ctx, next) => {
    const names = Object.keys(ctx.headers).filter((name) => prefixes.some((prefix) => `${name}\n`.startsWith(prefix)));
    if (names.length > 0) ctx.headers = { ...ctx.headers };
    for (const name of names) delete ctx.headers[name];
    await next();
  };
}

/** Reads the user from headers, if the connection has the front proxy's client certificate. */
export class RequestHeaderAuthenticator implements Authenticator {
  readonly #authorities: () => readonly X509Certificate[];
  readonly #allowed: ReadonlySet<string>;
  readonly #names: Record<'user' | 'uid' | 'group' | 'extra', readonly string[]>;
  readonly #nowMs: () => number;
  /** caches whether each client certificate belongs to the proxy; an entry is freed with its connection */
  readonly #trusted = new WeakMap<DetailedPeerCertificate, boolean>();

  constructor(settings: RequestHeaderSettings, nowMs: () => number, renewedCa?: () => string | undefined) {
    this.#authorities = () => authoritiesOf(renewedCa?.() ?? settings.clientCa);
    this.#allowed = new Set(settings.allowedNames);
    this.#nowMs = nowMs;
    this.#names = {
      user: lower(settings.usernameHeaders),
      uid: lower(settings.uidHeaders),
      group: lower(settings.groupHeaders),
      extra: lower(settings.extraHeaderPrefixes),
    };
  }

  authenticate(ctx: RequestContext): User | undefined {
    const certificate = ctx.clientCertificate;
    if (certificate === undefined || !this.#isProxy(certificate)) return undefined;
    const name = this.#first(ctx, this.#names.user);
    if (name === '') return undefined;
    const now = this.#nowMs();
    if (now < Date.parse(certificate.valid_from) || now > Date.parse(certificate.valid_to)) throw newUnauthorized();
    const uid = this.#first(ctx, this.#names.uid);
    const extra = this.#extraOf(ctx);
    return {
      name,
      groups: this.#names.group.flatMap((header) => headerValues(ctx, header)),
      ...(uid !== '' && { uid }),
      ...(Object.keys(extra).length > 0 && { extra }),
    };
  }

  #isProxy(certificate: DetailedPeerCertificate): boolean {
    let trusted = this.#trusted.get(certificate);
    if (trusted === undefined) {
      const isAllowed = this.#allowed.size === 0 || this.#allowed.has(commonNameOf(certificate));
      trusted = isAllowed && isForClients(certificate) && chainsTo(certificate, this.#authorities());
      this.#trusted.set(certificate, trusted);
    }
    return trusted;
  }

  #first(ctx: RequestContext, names: readonly string[]): string {
    for (const name of names) {
      const value = headerValues(ctx, name).find((text) => text !== '');
      if (value !== undefined) return value;
    }
    return '';
  }

  #extraOf(ctx: RequestContext): Record<string, string[]> {
    const extra = new Map<string, string[]>(); // a Map, because clients choose the keys, for example `constructor`
    for (const prefix of this.#names.extra) {
      for (const header of Object.keys(ctx.headers)) {
        if (!header.startsWith(prefix)) continue;
        const key = percentDecoded(header.slice(prefix.length));
        extra.set(key, [...(extra.get(key) ?? []), ...headerValues(ctx, header)]);
      }
    }
    return Object.fromEntries(extra);
  }
}
