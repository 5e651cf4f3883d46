import { isIP, isIPv6 } from 'node:net';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { serveConnect, type ConnectServer } from '../../../node/router/connect-server.ts';
import { dial, DialError } from '../../../node/router/dial.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { addressesIn, type ClusterRanges } from './cluster-routes.ts';

/**
 * Ranges that pods must not reach: loopback, link-local (including cloud metadata services), multicast, and invalid
 * destinations.
 */
export const forbiddenRangesV4 = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/4', '240.0.0.0/4'];

/** IPv6 ranges that route to an IPv4 address: IPv4-mapped, IPv4-compatible, NAT64, 6to4 and Teredo. */
const translated = [
  '::/96',
  '::ffff:0:0/96',
  '::ffff:0:0:0/96',
  '64:ff9b::/96',
  '64:ff9b:1::/48',
  '2002::/16',
  '2001::/32',
];
/** The IPv6 ranges that pods must not reach, including cloud metadata services. */
const forbiddenRangesV6 = ['::/127', 'fe80::/10', 'fec0::/10', 'ff00::/8', 'fd00:ec2::254/128', 'fd20:ce::254/128'];
export const blockedRangesV6 = [...forbiddenRangesV6, ...translated];

/** Returns a check for a pod's outgoing connections: it gives the reason to refuse `host`, or undefined to allow it. */
export function outwardRefusal(ranges: ClusterRanges): (host: string) => string | undefined {
  const isOfCluster = addressesIn(ranges.podCidr, ranges.serviceCidr, ranges.nodeCidr);
  const isForbidden = addressesIn(...forbiddenRangesV4, ...forbiddenRangesV6);
  const isTranslated = addressesIn(...translated);
  return (host) => {
    // accept only plain IPs: a host name could resolve to any address, and a zone ID could select a local interface
    if (isIP(host) === 0 || host.includes('%')) return `${host} is not an address`;
    if (isOfCluster(host)) return `${host} is a cluster address, so it is not routed to outside networks`;
    if (isForbidden(host)) return `pods must not connect to ${host}`;
    return isIPv6(host) && isTranslated(host) ? `${host} stands for an IPv4 address; use that instead` : undefined;
  };
}

/** Both loopback addresses, because development servers often listen on only one. */
const localhost = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

/** Connects pods to addresses outside the cluster, and to this machine's ports that `network.sharedPorts` lists. */
export function serveOutward({ runDir, config, apiAddresses }: Layout): Promise<ConnectServer> {
  const refusalOf = outwardRefusal(config.network);
  return serveConnect({
    socket: socketIn(runDir, 'outward'),
    dial: (target) => {
      const { host, port } = target;
      const isShared = apiAddresses.includes(host) && config.network.sharedPorts.includes(port);
      if (isShared) return dial({ host: 'localhost', port }, localhost);
      const refusal = refusalOf(host);
      return refusal === undefined ? dial(target) : Promise.reject(new DialError(403, refusal));
    },
  });
}
