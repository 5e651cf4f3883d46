/** Validates IP addresses and CIDR blocks like Kubernetes. */
import { formatIp, masked, parseCidr, parseIp, type IpAddress } from '../../base/net/ip-address.ts';
import { invalid, type FieldError } from './field-error.ts';

export { formatIp, masked, parseCidr, parseIp };
export type { IpAddress };

export const isIpv4 = (text: string): boolean => parseIp(text)?.length === 4 || isMapped(parseIp(text));
export const isIpv6 = (text: string): boolean => parseIp(text)?.length === 16 && !isMapped(parseIp(text));

/** True for an IPv4-mapped IPv6 address, such as `::ffff:10.0.0.1`. */
export const isMapped = (ip: IpAddress | undefined): boolean =>
  ip?.length === 16 && ip.slice(0, 10).every((b) => b === 0) && ip[10] === 255 && ip[11] === 255;

export const ipFamily = (text: string): 'IPv4' | 'IPv6' | undefined =>
  isIpv4(text) ? 'IPv4' : isIpv6(text) ? 'IPv6' : undefined;

/** True if a dotted part has a leading zero, as in `010.0.0.1` or `::01.2.3.4`. The groups of IPv6 may have them. */
export const hasLeadingZero = (text: string): boolean => /(?:^|:)0\d+\.|\.0\d/.test(text);

/** `unchanged` holds the old object's values. They are accepted even if today's stricter rules would refuse them. */
export function validateIp(text: string, path: string, unchanged?: ReadonlySet<string>): FieldError[] {
  if (unchanged?.has(text)) return [];
  const ip = parseIp(text);
  if (ip === undefined) {
    return [invalid(path, text, 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)')];
  }
  const errors: FieldError[] = [];
  if (hasLeadingZero(text)) errors.push(invalid(path, text, 'must not have leading 0s'));
  if (isMapped(ip)) errors.push(invalid(path, text, 'must not be an IPv4-mapped IPv6 address'));
  return errors;
}

/** Like `validateIp`, but also requires the canonical form of RFC 5952, as newer API fields do. */
export function validateCanonicalIp(text: string, path: string): FieldError[] {
  const errors = validateIp(text, path);
  const ip = parseIp(text);
  if (errors.length > 0 || ip === undefined || formatIp(ip) === text) return errors;
  return [invalid(path, text, `must be in canonical form ("${formatIp(ip)}")`)];
}

export function validateCidr(text: string, path: string, unchanged?: ReadonlySet<string>): FieldError[] {
  if (unchanged?.has(text)) return [];
  const parsed = parseCidr(text);
  if (parsed === undefined) {
    return [invalid(path, text, 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)')];
  }
  const { ip, bits } = parsed;
  const [address = '', length = ''] = text.split('/');
  if (hasLeadingZero(address) || /^0[0-9]/.test(length)) {
    return [invalid(path, text, 'must not have leading 0s in IP or prefix length')];
  }
  if (isMapped(ip)) return [invalid(path, text, 'must not have an IPv4-mapped IPv6 address')];
  const beyond = masked(ip, bits).some((byte, i) => byte !== ip[i]);
  return beyond ? [invalid(path, text, 'must not have bits set beyond the prefix length')] : [];
}

export const isUnspecified = (ip: IpAddress): boolean => ip.every((byte) => byte === 0);

export const isLoopback = (ip: IpAddress): boolean =>
  ip.length === 4 ? ip[0] === 127 : isUnspecified(ip.slice(0, 15)) && ip[15] === 1;

export const isLinkLocalUnicast = (ip: IpAddress): boolean =>
  ip.length === 4 ? ip[0] === 169 && ip[1] === 254 : ip[0] === 0xfe && (ip[1]! & 0xc0) === 0x80;

export const isLinkLocalMulticast = (ip: IpAddress): boolean =>
  ip.length === 4 ? ip[0] === 224 && ip[1] === 0 && ip[2] === 0 : ip[0] === 0xff && (ip[1]! & 0x0f) === 2;

/** Refuses addresses that no other machine can reach, such as loopback. */
export function validateEndpointIp(text: string, path: string): FieldError[] {
  const refuse = (why: string): FieldError[] => [invalid(path, text, why)];
  const parsed = parseIp(text);
  if (parsed === undefined) return refuse('must be a valid IP address');
  const ip = isMapped(parsed) ? parsed.slice(12) : parsed;
  if (isUnspecified(ip)) return refuse(`may not be unspecified (${text})`);
  if (isLoopback(ip)) return refuse('may not be in the loopback range (127.0.0.0/8, ::1/128)');
  if (isLinkLocalUnicast(ip)) return refuse('may not be in the link-local range (169.254.0.0/16, fe80::/10)');
  if (!isLinkLocalMulticast(ip)) return [];
  return refuse('may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)');
}

export const cidrFamily = (text: string): 'IPv4' | 'IPv6' | undefined => ipFamily(text.split('/')[0] ?? '');

/** Like `validateCidr`, but also requires the canonical form of RFC 5952, as newer API fields do. */
export function validateCanonicalCidr(text: string, path: string): FieldError[] {
  const errors = validateCidr(text, path);
  const parsed = parseCidr(text);
  if (errors.length > 0 || parsed === undefined) return errors;
  const canonical = `${formatIp(masked(parsed.ip, parsed.bits))}/${parsed.bits}`;
  return canonical === text ? [] : [invalid(path, text, `must be in canonical form ("${canonical}")`)];
}

/** True if `outer` contains `inner` and is larger; undefined if one of them is invalid. */
export function isStrictSubnet(inner: string, outer: string): boolean | undefined {
  const small = parseCidr(inner);
  const large = parseCidr(outer);
  if (small === undefined || large === undefined) return undefined;
  if (small.ip.length !== large.ip.length || large.bits >= small.bits) return false;
  return masked(small.ip, large.bits).join() === masked(large.ip, large.bits).join();
}
