import { posix } from 'node:path';
import { escapedPath } from '../../base/http/escaped-path.ts';
import { percentDecoded } from '../../base/http/percent-decoded.ts';

/**
 * Cleans a path like client-go: removes empty segments, dot segments and a trailing slash (`//x/../y/` → `/y`). The
 * path must already be percent-decoded.
 */
export function requestPath(decoded: string): string {
  return escapedPath(posix.join('/', decoded).replace(/(?<=.)\/$/, ''));
}

/** Cleans the path of a URL with `requestPath`. Like client-go, it drops the query. */
export function requestUrl(url: string): string {
  const { origin, pathname } = new URL(url);
  return `${origin}${requestPath(percentDecoded(pathname))}`;
}
