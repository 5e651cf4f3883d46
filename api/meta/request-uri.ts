/** The grammar of Go's url.ParseRequestURI, which Kubernetes uses for the format `uri` and for URLs in CEL. */
import { parseIp } from './ip.ts';

const badEscape = /%(?![\da-f]{2})/i;
const userInfo = /^[\w.:~!$&'()*+,;=%@-]*$/;
/** Matches what a host must not contain: certain characters, and percent-escapes of ASCII characters other than `%`. */
const badInHost = /[ #[\\^`{|}]|%(?!25)[0-7]/;

function isHost(host: string, scheme: string): boolean {
  if (host.startsWith('[')) {
    const [, address = ''] = /^\[([\da-f:.]+)(?:%25[\w.~-]+)?\](?::\d*)?$/i.exec(host) ?? [];
    return address.includes(':') && parseIp(address) !== undefined;
  }
  // an HTTP host has at most one colon; other schemes allow more, for host lists such as `mongodb://a:1,b:2`
  const colon = /^https?$/i.test(scheme) ? host.indexOf(':') : host.lastIndexOf(':');
  return !badInHost.test(host) && (colon < 0 || /^:\d*$/.test(host.slice(colon)));
}

/** True for an absolute URI, a path that starts with `/`, and `*`. */
export function isRequestUri(text: string): boolean {
  if (/[^\x20-\x7e\u0080-\uffff]/.test(text)) return false;
  const [, scheme, rest = ''] = /^(?:([a-z][a-z\d+.-]*):)?([^?]*)/i.exec(text) ?? [];
  // Go does not check the query, or the part after the scheme of an opaque URI such as `mailto:a@b`
  if (!rest.startsWith('/')) return scheme !== undefined || text === '*';
  if (badEscape.test(rest)) return false;
  const [, authority] = /^\/\/([^/]*)/.exec(rest) ?? [];
  if (scheme === undefined || authority === undefined) return true;
  const hostStart = authority.lastIndexOf('@') + 1;
  return userInfo.test(authority.slice(0, hostStart)) && isHost(authority.slice(hostStart), scheme);
}
