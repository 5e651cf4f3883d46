import { BlockList, isIP } from 'node:net';
import { withoutBrackets } from './host-port.ts';

const defaultPorts: Readonly<Record<string, string>> = { 'http:': '80', 'https:': '443' };
const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

/** True if `host` is an IP address within `range`, which is an address or a CIDR block. */
export function isInRange(host: string, range: string): boolean {
  const [address = '', bits] = range.split('/');
  if (isIP(host) === 0 || isIP(address) === 0) return false;
  const bitsMax = isIP(address) === 6 ? 128 : 32;
  if (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= bitsMax)) return false;
  const list = new BlockList();
  list.addSubnet(address, Number(bits ?? bitsMax), familyOf(address));
  return list.check(host, familyOf(host));
}

function isExempt(host: string, port: string, entry: string): boolean {
  if (entry === '*') return true;
  const [, name = entry, onlyPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== port || name === '') return false;
  if (isIP(host) !== 0) return isInRange(host, withoutBrackets(name));
  // `.example.com` and `*.example.com` match only subdomains
  const domain = name.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

/**
 * The scheme defaults to http, as in Go. `socks5h` becomes `socks5`, because we always let the proxy resolve names.
 * A `%` in the password that starts no escape stands for itself.
 */
export function proxyUrlOf(text: string): string {
  const url = text.includes('://') ? text.replace(/^socks5h:/i, 'socks5:') : `http://${text}`;
  return url.replace(/%(?![\da-f]{2})/gi, '%25');
}

/**
 * Returns the URL of the proxy for `target`, or undefined for a direct connection. It reads `HTTPS_PROXY`, `HTTP_PROXY`
 * and `NO_PROXY` or their lower-case forms, as Go does. Loopback addresses never use a proxy. Throws if the variable
 * that applies to `target` is not a valid proxy URL.
 */
export function environmentProxy(target: URL, environment: NodeJS.ProcessEnv = process.env): string | undefined {
  const nameOf = (upper: string): string => (environment[upper] ? upper : upper.toLowerCase());
  const variable = nameOf(target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  const text = environment[variable]?.trim() ?? '';
  const host = withoutBrackets(target.hostname);
  const port = target.port || (defaultPorts[target.protocol] ?? '');
  const exempt = (environment[nameOf('NO_PROXY')] ?? '').toLowerCase().split(',');
  if (text === '' || host === 'localhost') return undefined;
  if (['127.0.0.0/8', '::1', ...exempt].some((entry) => isExempt(host, port, entry.trim()))) return undefined;
  const url = proxyUrlOf(text);
  if (/^(https?|socks5):/i.test(url) && URL.canParse(url)) return url;
  // do not print the value, which may contain a password
  throw new Error(
    `${variable} must be HOST:PORT, or a URL that begins with http://, https://, socks5:// or socks5h://`,
  );
}
