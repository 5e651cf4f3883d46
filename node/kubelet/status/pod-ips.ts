import type { Pod } from '../../../api/types/core-v1.ts';
import { isLoopback } from '../../../base/net/ip-address.ts';
import type { PodSandboxStatus } from '../../cri/types.ts';

/**
 * Returns a pod's addresses, one for each family. A pod on the host's network has the addresses of its node. If the
 * node has only loopback addresses, which cannot be Service endpoints, the pod gets its sandbox's addresses instead.
 */
export function podIpsOf(
  { spec }: Pod,
  sandbox: Pick<PodSandboxStatus, 'network'> | undefined,
  hostIps: readonly string[],
): readonly string[] {
  const { ip = '', additionalIps = [] } = sandbox?.network ?? {};
  const own = ip === '' ? [] : [ip, ...additionalIps.map((each) => each.ip)];
  if (spec?.hostNetwork !== true) return own;
  if (sandbox === undefined) return [];
  return own.length > 0 && hostIps.every(isLoopback) ? own : hostIps;
}

/** Returns the addresses in the pod's status. */
export const reportedIps = ({ status }: Pod): string[] =>
  (status?.podIPs ?? (status?.podIP ? [{ ip: status.podIP }] : [])).map(({ ip }) => ip);
