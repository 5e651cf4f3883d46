import { readFileSync } from 'node:fs';

/**
 * Returns an address with its full prefix length (/32 or /128), as arguments for `ip address add`. `nodad` skips IPv6
 * duplicate address detection, which our own network does not need.
 */
export const single = (address: string): string => (address.includes(':') ? `${address}/128 nodad` : `${address}/32`);

/**
 * Shell commands that turn IPv6 on in a network namespace, regardless of the machine's setting.
 * Router advertisements are ignored. Duplicate address detection is off, so that new addresses work at once.
 */
export const turnOnIpv6 = readFileSync(new URL('./turn-on-ipv6.sh', import.meta.url), 'utf8');
