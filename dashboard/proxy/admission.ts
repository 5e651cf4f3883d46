import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

/**
 * The only host name that the dashboard accepts.
 * This blocks DNS rebinding, where an attacker's name points to this machine.
 */
export const hostOf = (port: number): string => new URL(`http://127.0.0.1:${port}`).host;
export const originOf = (port: number): string => `http://${hostOf(port)}`;

/** Returns why a request for a static file is refused. Other sites can link here, but cannot embed or read anything. */
export function fileRefusal(headers: IncomingHttpHeaders, port: number): string | undefined {
  if (headers.host !== hostOf(port)) return `open the dashboard at ${originOf(port)}`;
  const site = headers['sec-fetch-site'] ?? 'none';
  const isOwn = site === 'none' || site === 'same-origin';
  const isLink = headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document';
  return isOwn || isLink ? undefined : 'other sites cannot use the dashboard';
}

/** Returns why a WebSocket is refused. Any page may open one, so check the origin, which browsers always send. */
export function socketRefusal(headers: IncomingHttpHeaders, port: number): string | undefined {
  if (headers.host !== hostOf(port)) return `open the dashboard at ${originOf(port)}`;
  return headers.origin === originOf(port) ? undefined : 'other sites cannot use the dashboard';
}

const secretBytes = 32;
const keysMax = 100;
const newSecret = (): string => randomBytes(secretBytes).toString('base64url');
const digest = (secret: string): Buffer => createHash('sha256').update(secret).digest();

/**
 * Manages login links. A link works once: the browser tab exchanges it for a key, with which the tab can reconnect.
 * Links and keys are kept only in memory, so they stop working when this process exits.
 */
export class Admission {
  #link: Buffer | undefined;
  readonly #keys: Buffer[] = [];

  /** Returns the secret of a new link. The previous link stops working. */
  newLink(): string {
    const secret = newSecret();
    this.#link = digest(secret);
    return secret;
  }

  /** Returns a key for the link's secret; undefined if the link is wrong or used. */
  useLink(secret: string): string | undefined {
    if (this.#link === undefined || !timingSafeEqual(this.#link, digest(secret))) return undefined;
    this.#link = undefined;
    const key = newSecret();
    this.#keys.push(digest(key));
    if (this.#keys.length > keysMax) this.#keys.shift();
    return key;
  }

  hasKey(key: string): boolean {
    const wanted = digest(key);
    return this.#keys.some((known) => timingSafeEqual(known, wanted));
  }
}
