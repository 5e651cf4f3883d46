import { allContainers } from '../../../api/pods/containers.ts';
import type { AppArmorProfile, Container, Pod } from '../../../api/types/core-v1.ts';
import { safeSysctls } from '../../../api/pods/safe-sysctls.ts';
import type { Failure } from '../plan/pod-record.ts';
import type { RuntimeFeatures } from '../runtime/runtime-features.ts';

/** The security settings that this node can enforce. */
export interface SecuritySupport {
  readonly features: Pick<RuntimeFeatures, 'supplementalGroupsPolicy'>;
  readonly hasAppArmor: boolean;
  /** names, or name prefixes followed by `*` */
  readonly allowedUnsafeSysctls: readonly string[];
}

/**
 * Converts a sysctl name to the dotted form. If its first separator is a slash, slashes and dots are swapped:
 * `net/ipv4/conf/eth0.1/rp_filter` → `net.ipv4.conf.eth0/1.rp_filter`.
 */
export const dottedSysctl = (name: string): string =>
  /^[^.]*\//.test(name) ? name.replace(/[./]/g, (mark) => (mark === '.' ? '/' : '.')) : name;

const isNetwork = (name: string): boolean => name.startsWith('net.');
const matches = (name: string) => (pattern: string) =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;

/**
 * Returns why one of a pod's sysctls is forbidden: it is not on the allowlist, or the pod shares the host's network or
 * IPC namespace, so that the sysctl would affect the whole machine.
 */
function sysctlFault({ spec }: Pod, allowed: readonly string[]): string | undefined {
  for (const { name } of spec?.securityContext?.sysctls ?? []) {
    const key = dottedSysctl(name);
    if (!safeSysctls.includes(key) && !allowed.some(matches(key))) return `"${name}" not allowlisted`;
    if (spec?.hostNetwork && isNetwork(key)) return `"${name}" not allowed with host net enabled`;
    if (spec?.hostIPC && !isNetwork(key)) return `"${name}" not allowed with host ipc enabled`;
  }
  return undefined;
}

export const appArmorOf = ({ spec }: Pod, { securityContext }: Container): AppArmorProfile | undefined =>
  securityContext?.appArmorProfile ?? spec?.securityContext?.appArmorProfile;

function wantsAppArmor(pod: Pod): boolean {
  const profiles = allContainers(pod).map((container) => appArmorOf(pod, container));
  return profiles.some((profile) => profile !== undefined && profile.type !== 'Unconfined');
}

/** Refuses a pod whose security settings this node cannot enforce, with Kubernetes' message. */
export function securityFailure(pod: Pod, support: SecuritySupport): Failure | undefined {
  const sysctl = sysctlFault(pod, support.allowedUnsafeSysctls);
  if (sysctl !== undefined) return { reason: 'SysctlForbidden', message: `forbidden sysctl: ${sysctl}` };
  if (!support.hasAppArmor && wantsAppArmor(pod)) {
    return { reason: 'AppArmor', message: 'Cannot enforce AppArmor: AppArmor is not enabled on the host' };
  }
  const policy = pod.spec?.securityContext?.supplementalGroupsPolicy;
  if (policy === 'Strict' && !support.features.supplementalGroupsPolicy) {
    return {
      reason: 'SupplementalGroupsPolicyNotSupported',
      message: 'SupplementalGroupsPolicy=Strict is not supported in this node',
    };
  }
  return undefined;
}
