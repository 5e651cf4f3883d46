import { BlockList, isIPv4 } from 'node:net';
import { ImageError } from '../image-error.ts';
import { isLoopback } from './settings.ts';

/**
 * True if `NO_PROXY` contains `*`, or a CIDR range that includes the address.
 * Go programs support both, but undici supports only host names.
 */
function isExempt(host: string, noProxy: string): boolean {
  if (noProxy.split(/[,\s]/).includes('*')) return true;
  if (!isIPv4(host)) return false;
  const ranges = new BlockList();
  for (const [, network = '', bits] of noProxy.matchAll(/(\d+\.\d+\.\d+\.\d+)\/(\d+)/g)) {
    if (isIPv4(network) && Number(bits) <= 32) ranges.addSubnet(network, Number(bits));
  }
  return ranges.check(host);
}

/** Returns the URL of the proxy that the environment names for `target`, if any. Like in Go, `host:port` means HTTP. */
export function proxyFor(target: URL, environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (isLoopback(target) || isExempt(target.hostname, environment['no_proxy'] ?? environment['NO_PROXY'] ?? '')) {
    return undefined;
  }
  const names = [...(target.protocol === 'https:' ? ['https_proxy', 'HTTPS_PROXY'] : []), 'http_proxy', 'HTTP_PROXY'];
  const name = names.find((each) => environment[each]?.trim());
  if (name === undefined) return undefined;
  const text = environment[name]?.trim() ?? '';
  // socks5h means the same as socks5 here, because the proxy always resolves host names
  const url = text.includes('://') ? text.replace(/^socks5h:/i, 'socks5:') : `http://${text}`;
  if (/^(https?|socks5?):/i.test(url) && URL.canParse(url)) return url;
  // the error omits the variable's value, which may contain a password
  throw new ImageError(
    'invalid',
    `${name} must be HOST:PORT, or a URL that begins with http://, https:// or socks5://`,
  );
}
