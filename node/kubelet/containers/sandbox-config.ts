import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { protocolNumber, type DnsConfig, type PodSandboxConfig, type UserNamespace } from '../../cri/types.ts';
import { simulatedBecauseAnnotation } from '../../simulator/simulated-process.ts';
import { podLabels } from '../plan/observed-pod.ts';
import { dottedSysctl } from './security-admission.ts';
import { groupsPolicyOf, int64Value, namespaceOptionsOf, profileOf } from './security-context.ts';

export const podLabelsOf = ({ metadata }: Pod): Record<string, string> => ({
  [podLabels.name]: metadata?.name ?? '',
  [podLabels.namespace]: metadata?.namespace ?? '',
  [podLabels.uid]: metadata?.uid ?? '',
});

const hostnameBytesMax = 63;

/** Returns a pod's hostname. Like in Kubernetes, a name that is too long is shortened. */
export function hostnameOf({ metadata, spec }: Pod): string {
  const name = spec?.hostnameOverride || spec?.hostname || metadata?.name || '';
  return name.slice(0, hostnameBytesMax).replace(/[-.]+$/, '');
}

/** Returns a pod's fully qualified name. Undefined without a subdomain, or with `hostnameOverride`. */
export function fqdnOf(pod: Pod, clusterDomain: string): string | undefined {
  const { subdomain, hostnameOverride } = pod.spec ?? {};
  if (!subdomain || hostnameOverride) return undefined;
  return `${hostnameOf(pod)}.${subdomain}.${pod.metadata?.namespace ?? ''}.svc.${clusterDomain}`;
}

const fqdnBytesMax = 64;

/** Returns the hostname to set in the pod's UTS namespace. With `setHostnameAsFQDN`, throws if the FQDN is too long. */
function kernelHostname(pod: Pod, clusterDomain: string): string {
  const whole = fqdnOf(pod, clusterDomain);
  if (pod.spec?.setHostnameAsFQDN !== true || whole === undefined) return hostnameOf(pod);
  if (whole.length <= fqdnBytesMax) return whole;
  throw new Error(
    `failed to construct FQDN from pod hostname and cluster domain, FQDN ${whole} is too long ` +
      `(${fqdnBytesMax} characters is the max, ${whole.length} characters requested)`,
  );
}

export interface SandboxConfigInput {
  readonly pod: Pod;
  readonly attempt: number;
  readonly logDirectory: string;
  readonly dnsConfig: DnsConfig;
  readonly clusterDomain: string;
  readonly userNamespace?: UserNamespace;
  /** why the pod is simulated although this node can run real containers */
  readonly simulatedBecause?: string;
  /** the pod's cgroup, in which the containers' cgroups are created; '' if the runtime chooses */
  readonly cgroupParent?: string;
}

export function sandboxConfigOf(input: SandboxConfigInput): PodSandboxConfig {
  const { pod, attempt, logDirectory, dnsConfig, clusterDomain, userNamespace, simulatedBecause } = input;
  const { cgroupParent = '' } = input;
  const { metadata, spec } = pod;
  const security = spec?.securityContext;
  return {
    metadata: {
      name: metadata?.name ?? '',
      uid: metadata?.uid ?? '',
      namespace: metadata?.namespace ?? '',
      attempt,
    },
    hostname: spec?.hostNetwork ? '' : kernelHostname(pod, clusterDomain),
    logDirectory,
    dnsConfig,
    portMappings: spec?.hostNetwork
      ? []
      : (spec?.containers ?? [])
          .flatMap(({ ports }) => ports ?? [])
          .map(({ protocol = 'TCP', containerPort, hostPort = 0, hostIP }) => ({
            protocol: protocolNumber[protocol] ?? 0,
            containerPort,
            hostPort,
            hostIp: hostIP,
          })),
    labels: { ...metadata?.labels, ...podLabelsOf(pod) },
    annotations: {
      ...metadata?.annotations,
      ...(simulatedBecause !== undefined && { [simulatedBecauseAnnotation]: simulatedBecause }),
    },
    linux: {
      cgroupParent,
      securityContext: {
        namespaceOptions: namespaceOptionsOf(pod, userNamespace),
        runAsUser: int64Value(security?.runAsUser),
        runAsGroup: int64Value(security?.runAsGroup),
        supplementalGroups: security?.supplementalGroups ?? [],
        supplementalGroupsPolicy: groupsPolicyOf(pod),
        selinuxOptions: security?.seLinuxOptions,
        privileged: allContainers(pod).some(({ securityContext }) => securityContext?.privileged === true),
        seccomp: profileOf({ type: 'RuntimeDefault' }),
      },
      sysctls: Object.fromEntries((security?.sysctls ?? []).map((sysctl) => [dottedSysctl(sysctl.name), sysctl.value])),
    },
  };
}
