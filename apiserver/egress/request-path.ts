import { posix } from 'node:path';
import { percentDecoded } from '../../base/http/percent-decoded.ts';

/** Characters in paths that Go's net/url escapes, but encodeURI does not. */
const escapedToo = /[!'()*?#]/g;

/**
 * Cleans a path like client-go: removes empty segments, dot segments and a trailing slash (`//x/../y/` → `/y`). The
 * path must already be percent-decoded.
 */
export function requestPath(decoded: string): string {
  const clean = posix.join('/', decoded).replace(/(?<=.)\/$/, '');
  const hex = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURI(clean).replaceAll(escapedToo, hex);
}

/** Cleans the path of a URL with `requestPath`. Like client-go, it drops the query. */
export function requestUrl(url: string): string {
  const { origin, pathname } = new URL(url);
  return `${origin}${requestPath(percentDecoded(pathname))}`;
}
