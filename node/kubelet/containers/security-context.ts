import { join } from 'node:path';
import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type { AppArmorProfile, Container, Pod, SeccompProfile } from '../../../api/types/core-v1.ts';
import { amountOf, podRequests } from '../../../api/pods/pod-resources.ts';
import { qosClassOf } from '../../../api/pods/qos-class.ts';
import { namespaceMode, securityProfileType, supplementalGroupsPolicy } from '../../cri/types.ts';
import type {
  LinuxContainerResources,
  LinuxContainerSecurityContext,
  NamespaceOption,
  SecurityProfile,
  UserNamespace,
} from '../../cri/types.ts';
import { cpuPeriodMicroseconds, quotaOf, sharesOf } from '../cgroups/cgroup-limits.ts';
import { appArmorOf } from './security-admission.ts';

const maskedPaths = [
  '/proc/asound',
  '/proc/acpi',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
];
const readonlyPaths = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];

/** `userNamespace` is set for pods with `hostUsers: false`. */
export const namespaceOptionsOf = ({ spec }: Pod, userNamespace?: UserNamespace): NamespaceOption => ({
  network: spec?.hostNetwork ? namespaceMode.node : namespaceMode.pod,
  pid: spec?.hostPID ? namespaceMode.node : spec?.shareProcessNamespace ? namespaceMode.pod : namespaceMode.container,
  ipc: spec?.hostIPC ? namespaceMode.node : namespaceMode.pod,
  ...(userNamespace && { usernsOptions: userNamespace }),
});

/** Converts an AppArmor or seccomp profile to its CRI form. `folder` contains the seccomp profile files. */
export function profileOf(
  profile: SeccompProfile | AppArmorProfile | undefined,
  folder = '',
): SecurityProfile | undefined {
  if (profile === undefined) return undefined;
  return {
    profileType: securityProfileType[profile.type] ?? 1,
    localhostRef: profile.localhostProfile ? join(folder, profile.localhostProfile) : '',
  };
}

export const int64Value = (value: number | undefined) => (value === undefined ? undefined : { value });

/** Puts an ephemeral container in its target's PID namespace, unless the pod has hostPID or shareProcessNamespace. */
function withTarget(options: NamespaceOption, targetId: string | undefined): NamespaceOption {
  if (targetId === undefined || options.pid !== namespaceMode.container) return options;
  return { ...options, pid: namespaceMode.target, targetId };
}

export interface SecurityFacts {
  /** for an ephemeral container: the container whose processes it can see */
  readonly targetId?: string;
  readonly userNamespace?: UserNamespace;
  /** the image's user as a number or name */
  readonly imageUser?: number | string;
  readonly seccompFolder?: string;
  /** the group ids in the annotations of the pod's persistent volumes */
  readonly volumeGroups?: Iterable<number>;
}

/** Returns the security context. The container's settings override the pod's. */
export function securityContextOf(
  pod: Pod,
  container: Container,
  { targetId, userNamespace, imageUser, seccompFolder, volumeGroups = [] }: SecurityFacts = {},
): LinuxContainerSecurityContext {
  const own = container.securityContext ?? {};
  const shared = pod.spec?.securityContext ?? {};
  const user = own.runAsUser ?? shared.runAsUser;
  const group = own.runAsGroup ?? shared.runAsGroup;
  // CRI requires a user whenever a group is set
  const ofImage = user === undefined && group !== undefined ? imageUser : undefined;
  const groups = [...(shared.supplementalGroups ?? []), ...(shared.fsGroup === undefined ? [] : [shared.fsGroup])];
  const masks = own.privileged !== true && own.procMount !== 'Unmasked';
  return {
    capabilities: { addCapabilities: own.capabilities?.add ?? [], dropCapabilities: own.capabilities?.drop ?? [] },
    privileged: own.privileged === true,
    namespaceOptions: withTarget(namespaceOptionsOf(pod, userNamespace), targetId),
    runAsUser: int64Value(typeof ofImage === 'number' ? ofImage : user),
    ...(typeof ofImage === 'string' && { runAsUsername: ofImage }),
    runAsGroup: int64Value(group),
    readonlyRootfs: own.readOnlyRootFilesystem === true,
    supplementalGroups: [...new Set([...groups, ...volumeGroups])],
    supplementalGroupsPolicy: groupsPolicyOf(pod),
    selinuxOptions: own.seLinuxOptions ?? shared.seLinuxOptions,
    apparmor: profileOf(appArmorOf(pod, container)),
    noNewPrivs: own.allowPrivilegeEscalation === false,
    maskedPaths: masks ? maskedPaths : [],
    readonlyPaths: masks ? readonlyPaths : [],
    seccomp: profileOf(own.seccompProfile ?? shared.seccompProfile ?? { type: 'Unconfined' }, seccompFolder),
  };
}

export const groupsPolicyOf = ({ spec }: Pod): number =>
  supplementalGroupsPolicy[spec?.securityContext?.supplementalGroupsPolicy ?? 'Merge'] ?? 0;

/** Returns the score for the kernel's OOM killer, which kills BestEffort pods first and Guaranteed ones last. */
function oomScoreAdjustOf(pod: Pod, memoryRequest: number, machineMemory: number): number {
  const qos = qosClassOf(pod);
  if (qos === 'Guaranteed' || pod.spec?.priorityClassName === 'system-node-critical') return -997;
  if (qos === 'BestEffort') return 1000;
  const share = 1000 - Math.floor((1000 * memoryRequest) / Math.max(1, machineMemory));
  return Math.min(999, Math.max(3, share));
}

/** Returns the pod-level memory request minus the containers' own requests, divided evenly among the containers. */
function spareRequestOf(pod: Pod): number {
  const { spec } = pod;
  if (spec?.resources?.requests?.['memory'] === undefined) return 0;
  const ofContainers = podRequests({ spec: { ...spec, resources: undefined, overhead: undefined } })['memory'] ?? 0;
  const spare = amountOf('memory', spec.resources.requests['memory']) - ofContainers;
  return Math.floor(spare / (spec.containers.length + (spec.initContainers?.length ?? 0)));
}

export function resourcesOf(pod: Pod, container: Container, machineMemory: number): LinuxContainerResources {
  const { requests, limits } = container.resources ?? {};
  const amount = (name: string, list: Record<string, string> | undefined): number =>
    amountOf(name, list?.[name] ?? '0');
  const limitOf = (name: string): number => amount(name, limits) || amount(name, pod.spec?.resources?.limits);
  const cpuLimit = limitOf('cpu');
  const cpuRequest = requests?.['cpu'] === undefined ? cpuLimit : amount('cpu', requests);
  // a sidecar counts as requesting at least as much memory as the smallest main container, so that the kernel does not
  // OOM-kill the sidecar first
  const served =
    pod.spec?.initContainers?.includes(container) && isSidecar(container) ? pod.spec.containers : [container];
  const leastRequest = Math.min(...served.map(({ resources }) => amount('memory', resources?.requests)));
  return {
    cpuPeriod: cpuPeriodMicroseconds,
    cpuQuota: cpuLimit > 0 ? quotaOf(cpuLimit) : 0,
    cpuShares: sharesOf(cpuRequest),
    memoryLimitInBytes: limitOf('memory'),
    oomScoreAdj: oomScoreAdjustOf(
      pod,
      Math.max(amount('memory', requests), leastRequest) + spareRequestOf(pod),
      machineMemory,
    ),
  };
}
