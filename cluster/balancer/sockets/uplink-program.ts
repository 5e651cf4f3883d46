import { familyItems } from '../../../base/net/ip-block.ts';
import { installCommand } from '../../../base/system/install-command.ts';
import { isInstalled } from '../../../base/system/programs.ts';
import type { ClusterRanges } from './cluster-routes.ts';
import { forbiddenRangesV4, blockedRangesV6 } from './outward-socket.ts';

const link = 'outward';
/** The addresses of the network interface `outward`. They are never visible outside this machine. */
const linkRange = '169.254.77.0/24';
const linkAddress = '169.254.77.2';
const linkGateway = '169.254.77.1';
/** The IPv6 address of the interface. The gateways of slirp4netns and pasta have link-local addresses. */
const linkAddressV6 = 'fd00:a9fe:4d::2';
const gatewayOfSlirp = 'fe80::2';
const gatewayOfPasta = 'fe80::1';

export interface UplinkPlan {
  readonly words: readonly string[];
  /** a message that names what pods cannot do if this program provides the uplink */
  readonly lack?: string;
}

export interface UplinkSituation {
  /** any process in the network namespace that needs the uplink */
  readonly pid: number;
  readonly isRoot: boolean;
  /** true if pods have IPv6 addresses */
  readonly hasIpv6: boolean;
}

/**
 * Returns the command lines that can connect a network namespace to outside networks, the best one first. They never
 * give access to this machine's loopback. pasta works only while this machine is connected to a network, and
 * slirp4netns cannot ping IPv6 addresses.
 */
export function planUplink({ pid, isRoot, hasIpv6 }: UplinkSituation, has = isInstalled): UplinkPlan[] {
  const slirp = ['--configure', '--mtu=65520', '--disable-host-loopback', '--disable-dns', `--cidr=${linkRange}`];
  const plans: UplinkPlan[] = [];
  if (has('slirp4netns')) {
    plans.push({
      words: ['slirp4netns', ...slirp, ...(hasIpv6 ? ['--enable-ipv6'] : []), String(pid), link],
      ...(hasIpv6 && { lack: 'pods cannot ping IPv6 addresses outside, because slirp4netns does not support it' }),
    });
  }
  // pasta, when started by root, switches to another user, who is not allowed to enter the network namespace
  if (!isRoot && has('pasta')) {
    const addresses = ['--config-net', '-a', linkAddress, '-n', '24', '-g', linkGateway, '--no-map-gw'];
    const ofIpv6 = hasIpv6 ? ['-a', linkAddressV6, '-g', gatewayOfPasta] : ['-4'];
    const noPorts = ['-t', 'none', '-u', 'none', '-T', 'none', '-U', 'none'];
    plans.push({ words: ['pasta', '--foreground', ...addresses, ...ofIpv6, ...noPorts, '-I', link, String(pid)] });
  }
  return hasIpv6 ? plans.toReversed() : plans;
}

/** Returns the advice to show if no uplink program is installed: how to enable UDP and ping for pods. */
export const uplinkMissing = (): string =>
  `pods reach outside networks by TCP only. For UDP and ping run \`${installCommand('slirp4netns')}\`, then \`kuorum stop balancer\` and \`kuorum start balancer\``;

const isV6 = (range: string): boolean => range.includes(':');

/**
 * A script that configures IPv6 on the interface `outward`. slirp4netns configures only IPv4; for IPv6 it sends router
 * advertisements, which nodes ignore.
 */
const configureV6 = `for i in 1 2 3 4 5 6 7 8 9 10; do
  ip link show dev ${link} up 2>/dev/null | grep -q . && break
  sleep 0.5
done
ip -6 route show default dev ${link} | grep -q . || ip -6 -force -batch - <<'END'
address replace ${linkAddressV6}/128 dev ${link} nodad
route replace default via ${gatewayOfSlirp} dev ${link}
END
`;

const masquerading = (family: 'ip' | 'ip6'): string => `table ${family} kuorum-uplink
delete table ${family} kuorum-uplink
table ${family} kuorum-uplink {
  chain leave {
    type nat hook postrouting priority srcnat;
    oifname "${link}" masquerade
  }
}`;

/**
 * Returns a shell script for the outer network namespace, which all nodes route through. The script keeps packets for
 * cluster or reserved addresses inside, and masquerades those that leave through the interface `outward`.
 */
export function routesOutward({ podCidr, serviceCidr, nodeCidr }: ClusterRanges): string {
  const ofCluster = [podCidr, serviceCidr, nodeCidr].flatMap(familyItems);
  const hasIpv6 = ofCluster.some(isV6);
  const closed = [...ofCluster, ...forbiddenRangesV4, ...(hasIpv6 ? blockedRangesV6 : [])].filter(
    (range) => range !== '127.0.0.0/8',
  );
  const masquerade = `-t nat -A POSTROUTING -o ${link} -j MASQUERADE`;
  const byIptables = (program: string): string =>
    `${program} -w ${masquerade.replace('-A', '-C')} || ${program} -w ${masquerade}`;
  return `ip -force -batch - <<'END'
${closed.map((range) => `route replace unreachable ${range} metric 4294967295`).join('\n')}
END
${hasIpv6 ? configureV6 : ''}nft -f - <<'END' || { ${byIptables('iptables')}; ${hasIpv6 ? byIptables('ip6tables') : ':'}; }
${[masquerading('ip'), ...(hasIpv6 ? [masquerading('ip6')] : [])].join('\n')}
END`;
}
