import { existsSync } from 'node:fs';
import { hasProc } from '../../../base/system/process-table.ts';
import { UserError } from '../../../base/user-error.ts';
import { familiesOf, type NetworkRanges } from './network-ranges.ts';

/**
 * Refuses IPv6 ranges if the kernel has no IPv6. They are accepted if a sysctl merely disables IPv6, as in many
 * containers, because nodes enable it in their network namespaces. `settings` is the sysctl folder for IPv6.
 */
export function checkIpv6({ podCidr }: Pick<NetworkRanges, 'podCidr'>, settings = '/proc/sys/net/ipv6'): void {
  if (!hasProc || existsSync(settings) || !familiesOf(podCidr).includes('IPv6')) return;
  throw new UserError(
    `network.podCidr (${podCidr}) has an IPv6 range, but this machine's kernel runs without IPv6. ` +
      'Remove ipv6.disable=1 from the kernel command line, or choose IPv4 ranges only',
  );
}
