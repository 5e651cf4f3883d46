/**
 * Lets one process accept all connections from pods to addresses outside the cluster, and find their destinations.
 *
 * The node's routes treat every address outside the cluster as local, so the socket's local address is the original
 * destination. Node.js cannot read the original port (SO_ORIGINAL_DST), so the firewall puts the port's high byte into
 * a fake client address, and its low byte into the listener's port:
 *
 *     10.244.1.5:40312 → 203.0.113.7:443    443 = 1 · 256 + 187
 *     192.0.2.1:40312  → 203.0.113.7:61627  61627 = 61440 + 187
 *
 * With IPv6, the fake client address is 2001:db8::1.
 */
import { isIPv6 } from 'node:net';
import type { IpFamily } from '../../base/net/ip-block.ts';
import type { Target } from '../../base/net/connect-target.ts';

/** The lowest of the listeners' ports. It is above Linux's ephemeral ports and the NodePort range. */
export const firstListener = 61_440;
export const listenerCount = 256;

/**
 * The prefixes of the fake client addresses. They are reserved for documentation (RFC 5737, RFC 3849), so no real
 * client has them. The rest of the address is the high byte of the original port.
 */
const disguises = {
  IPv4: { start: '192.0.2.', base: 10 },
  IPv6: { start: '2001:db8::', base: 16 },
} as const;

const disguiseOf = (family: IpFamily, high: number): string =>
  `${disguises[family].start}${family === 'IPv6' && high === 0 ? '' : high.toString(disguises[family].base)}`;

export interface SeenSocket {
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  readonly remoteAddress?: string | undefined;
}

/** Returns the original destination, or undefined if the socket is already closed. */
export function originalDestination({ localAddress, localPort, remoteAddress }: SeenSocket): Target | undefined {
  if (localAddress === undefined || localPort === undefined || remoteAddress === undefined) return undefined;
  // if the original port was already a listener's port, the firewall does no NAT, and the client address is real
  const { start, base } = disguises[isIPv6(remoteAddress) ? 'IPv6' : 'IPv4'];
  if (!remoteAddress.startsWith(start)) return { host: localAddress, port: localPort };
  const high = parseInt(remoteAddress.slice(start.length) || '0', base);
  return { host: localAddress, port: high * 256 + localPort - firstListener };
}

const bytes = Array.from({ length: 256 }, (_, byte) => byte);
const listeners = `${firstListener}-${firstListener + listenerCount - 1}`;

/** nft's names for the families. */
const nftNames = {
  IPv4: { table: 'ip', address: 'ipv4_addr' },
  IPv6: { table: 'ip6', address: 'ipv6_addr' },
} as const;

/** Returns rules for `nft -f`. `inside` are the cluster's ranges of this family. */
export const nftRules = (
  family: IpFamily,
  inside: readonly string[],
): string => `table ${nftNames[family].table} kuorum-outward
delete table ${nftNames[family].table} kuorum-outward
table ${nftNames[family].table} kuorum-outward {
  map listeners {
    type inet_service : inet_service
    elements = { ${bytes.map((low) => `${low} : ${firstListener + low}`).join(', ')} }
  }
  map disguises {
    type inet_service : ${nftNames[family].address}
    flags interval
    elements = { ${bytes.map((high) => `${high * 256}-${high * 256 + 255} : ${disguiseOf(family, high)}`).join(', ')} }
  }
  chain to-listener {
    ${nftNames[family].table} daddr { ${inside.join(', ')} } return
    meta l4proto tcp dnat to :tcp dport & 255 map @listeners
  }
  chain disguise {
    tcp dport ${listeners} ct status dnat snat to ct original proto-dst map @disguises
  }
  chain of-pods {
    type nat hook prerouting priority dstnat;
    jump to-listener
  }
  chain of-node {
    type nat hook output priority -100;
    jump to-listener
  }
  chain of-pods-arrived {
    type nat hook input priority 100;
    jump disguise
  }
  chain of-node-arrived {
    type nat hook postrouting priority srcnat;
    oif lo jump disguise
  }
}
`;

/** Expressions for iptables' u32 match that read the destination port's low byte. Offsets start at the IP header. */
const lowByte = { IPv4: '0>>22&0x3C@0&0xFF', IPv6: '40&0xFF' } as const;

/** Returns the same rules for `iptables-restore --noflush` or `ip6tables-restore --noflush`, for nodes without nft. */
export function iptablesRules(family: IpFamily, inside: readonly string[]): string {
  const tcp = (rest: string): string => `-p tcp ${rest}`;
  return [
    '*nat',
    ':KUORUM-OUTWARD - [0:0]',
    ':KUORUM-DISGUISE - [0:0]',
    ...inside.map((range) => `-A KUORUM-OUTWARD -d ${range} -j RETURN`),
    ...bytes.map(
      (low) =>
        `-A KUORUM-OUTWARD ${tcp(`-m u32 --u32 "${lowByte[family]}=${low}" -j DNAT --to-destination :${firstListener + low}`)}`,
    ),
    ...bytes.map((high) => {
      const wanted = `-m conntrack --ctstate DNAT --ctorigdstport ${high * 256}:${high * 256 + 255}`;
      return `-A KUORUM-DISGUISE ${tcp(`${wanted} -j SNAT --to-source ${disguiseOf(family, high)}`)}`;
    }),
    '-A PREROUTING -j KUORUM-OUTWARD',
    '-A OUTPUT -j KUORUM-OUTWARD',
    `-A INPUT ${tcp(`--dport ${listeners.replace('-', ':')} -j KUORUM-DISGUISE`)}`,
    `-A POSTROUTING -o lo ${tcp(`--dport ${listeners.replace('-', ':')} -j KUORUM-DISGUISE`)}`,
    'COMMIT',
    '',
  ].join('\n');
}

/**
 * Returns the input for `ip -4 -batch` or `ip -6 -batch` that routes outbound TCP connections to the local listeners.
 * The catch-all route must be in the routing table `local`, because replies may use only source addresses from that
 * table. The node's routes to pods take precedence, and traffic to other nodes uses the default route in `main`.
 */
export const routesToListener = (inside: readonly string[]): string[] => [
  'rule add pref 1 lookup local suppress_prefixlength 0',
  'rule add pref 2 lookup main suppress_prefixlength 0',
  'rule add pref 3 ipproto 6 lookup local', // 6 is TCP; `tcp` needs /etc/protocols, which minimal systems lack
  'rule delete pref 0',
  // skip the loopback ranges, for which the kernel has its own routes
  ...inside
    .filter((range) => range !== '127.0.0.0/8' && range !== '::1/128')
    .map((range) => `route replace throw ${range} table local`),
  'route replace local default dev lo table local',
];
