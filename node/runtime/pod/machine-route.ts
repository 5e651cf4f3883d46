/**
 * Routes a part of 127.0.0.0/8 from pods to their node. The host machine exposes Services in that range, and the node's
 * Service proxy makes the same addresses work for pods. `localhost` still means the pod itself.
 */

import { isIPv4 } from 'node:net';

/**
 * A command that prints the node's routes into 127.0.0.0/8, so that pods can get the same routes. It fails if the
 * kernel lacks policy routing.
 */
export const findMachineRoutes = 'ip -4 rule show >/dev/null && ip -4 -o route show table local type unicast';

/** `127.25.43.0/24 via 169.254.1.1 dev eth0` → `127.25.43.0/24` */
export const machineRangeIn = (routes: string): string | undefined => /^127\.\S+/m.exec(routes)?.[0];

/** Without this sysctl, the kernel drops replies with a source in 127.0.0.0/8 that arrive from outside the pod. */
export const machineSysctls: Readonly<Record<string, string>> = { 'net.ipv4.conf.all.route_localnet': '1' };

/**
 * Returns `ip -batch` commands to run in the pod. The last command blocks incoming packets to the pod's localhost,
 * which `machineSysctls` would let in. `addresses` lists the gateway's addresses, then the pod's; IPv6 is ignored.
 */
export function machineRoute(range: string | undefined, addresses: readonly string[]): string[] {
  const [gateway, own] = addresses.filter(isIPv4);
  if (range === undefined || gateway === undefined || own === undefined) return [];
  return [
    `route add ${range} via ${gateway} dev eth0 src ${own} table local`,
    'rule add pref 1 lookup local',
    'rule delete pref 0',
    'rule add pref 0 iif eth0 to 127.0.0.0/8 blackhole',
  ];
}
