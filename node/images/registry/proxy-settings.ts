import { isInRange, proxyUrlOf } from '../../../base/net/environment-proxy.ts';
import { withoutBrackets } from '../../../base/net/host-port.ts';
import { ImageError } from '../image-error.ts';
import { isLoopback } from './settings.ts';

/**
 * True if `NO_PROXY` contains `*`, or a CIDR range that includes the address.
 * Go programs support both, but undici supports only host names.
 */
function isExempt(host: string, noProxy: string): boolean {
  return noProxy.split(/[,\s]/).some((entry) => entry === '*' || isInRange(withoutBrackets(host), entry));
}

export const noProxyOf = (environment = process.env): string =>
  environment['no_proxy'] || environment['NO_PROXY'] || '';

/** Returns the environment's proxy URL for `target`, if any. As in Go, its scheme defaults to http. */
export function proxyFor(target: URL, environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (isLoopback(target) || isExempt(target.hostname, noProxyOf(environment))) return undefined;
  const names = [...(target.protocol === 'https:' ? ['https_proxy', 'HTTPS_PROXY'] : []), 'http_proxy', 'HTTP_PROXY'];
  const name = names.find((each) => environment[each]?.trim());
  if (name === undefined) return undefined;
  const url = proxyUrlOf(environment[name]?.trim() ?? '');
  if (/^(https?|socks5?):/i.test(url) && URL.canParse(url)) return url;
  // the error omits the variable's value, which may contain a password
  throw new ImageError(
    'invalid',
    `${name} must be HOST:PORT, or a URL that begins with http://, https://, socks5:// or socks5h://`,
  );
}
