/** Validates the specs of pods and pod templates. */
import { forbidden, invalid, required, tooLong, type FieldError } from '../meta/field-error.ts';
import { validateIp } from '../meta/ip.ts';
import { validateLabels } from '../meta/labels.ts';
import { isDns1123SubdomainWithUnderscore, isInRange } from '../meta/names.ts';
import { validateAnnotations } from '../meta/object-meta.ts';
import { containersOf } from '../pods/containers.ts';
import type { PodSpec, PodTemplateSpec } from '../types/core-v1.ts';
import { validateContainers, validateEphemeralContainers, validateInitContainers } from './container.ts';
import { validateEnvFileVolumes } from './env.ts';
import {
  dnsLabel,
  dnsSubdomain,
  each,
  forbiddenIf,
  named,
  oneOf,
  oneOfIfSet,
  qualifiedName,
  unique,
} from './field-checks.ts';
import { validateAnnotationsAgainstFields, validatePodAnnotations } from './pod-annotations.ts';
import { validatePodLevelResources, validateResourceClaims } from './pod-resources.ts';
import { validateResources } from './resources.ts';
import { validateAffinity, validateTolerations, validateTopologySpread } from './scheduling.ts';
import { validatePodSecurityContext } from './security-context.ts';
import { validateVolumes } from './volume.ts';
import { validateHostProcesses, validateOs } from './windows.ts';

const int32Max = 2 ** 31 - 1;
const nameserversMax = 3;
const searchPathsMax = 32;
const searchListLengthMax = 2048;

function validateDns(spec: PodSpec, path: string): FieldError[] {
  const at = `${path}.dnsConfig`;
  const config = spec.dnsConfig;
  if (spec.dnsPolicy === 'None') {
    if (!config) return [required(at, 'must provide `dnsConfig` when `dnsPolicy` is None')];
    if (!config.nameservers?.length) {
      return [required(`${at}.nameservers`, 'must provide at least one DNS nameserver when `dnsPolicy` is None')];
    }
  }
  if (!config) return [];
  const errors: FieldError[] = [];
  const { nameservers = [], searches = [], options = [] } = config;
  if (nameservers.length > nameserversMax) {
    const why = `must not have more than ${nameserversMax} nameservers`;
    errors.push(invalid(`${at}.nameservers`, nameservers, why));
  }
  errors.push(...each(nameservers, `${at}.nameservers`, (server, serverAt) => validateIp(server, serverAt)));
  if (searches.length > searchPathsMax) {
    const why = `must not have more than ${searchPathsMax} search paths`;
    errors.push(invalid(`${at}.searches`, searches, why));
  }
  if (searches.join(' ').length > searchListLengthMax) {
    const why = `must not have more than ${searchListLengthMax} characters (including spaces) in the search list`;
    errors.push(invalid(`${at}.searches`, searches, why));
  }
  for (const [i, search] of searches.entries()) {
    const name = search.replace(/\.$/, '');
    if (search !== '.') errors.push(...named(`${at}.searches[${i}]`, name, isDns1123SubdomainWithUnderscore(name)));
  }
  errors.push(
    ...each(options, `${at}.options`, (o, optionAt) => (o.name ? [] : [required(optionAt, 'must not be empty')])),
  );
  return errors;
}

function validateHost(spec: PodSpec, path: string, isPod: boolean): FieldError[] {
  if (!spec.hostNetwork) return [];
  const why = 'must match `containerPort` when `hostNetwork` is true';
  return each(spec.containers, `${path}.containers`, (container, at) =>
    each(container.ports, `${at}.ports`, (port, portAt) => {
      const host = port.hostPort ?? 0;
      const wrong = (isPod || host !== 0) && host !== port.containerPort;
      return wrong ? [invalid(`${portAt}.hostPort`, host, why)] : [];
    }),
  );
}

/** A pod with its own user namespace cannot use the host's network, PID or IPC namespace, or block devices. */
function validateHostUsers(spec: PodSpec, path: string): FieldError[] {
  if (spec.hostUsers !== false) return [];
  const why = 'when `hostUsers` is false';
  return [
    ...forbiddenIf(spec.hostNetwork, `${path}.hostNetwork`, why),
    ...forbiddenIf(spec.hostPID, `${path}.HostPID`, why),
    ...forbiddenIf(spec.hostIPC, `${path}.HostIPC`, why),
    ...containersOf(spec, path).flatMap(([container, at]) =>
      forbiddenIf(container.volumeDevices?.length, `${at}.volumeDevices`, why),
    ),
  ];
}

function validateSharedProcesses(spec: PodSpec, path: string): FieldError[] {
  if (!spec.shareProcessNamespace || !spec.hostPID) return [];
  const why = 'ShareProcessNamespace and HostPID cannot both be enabled';
  return [invalid(`${path}.shareProcessNamespace`, true, why)];
}

function validateGates(spec: PodSpec, path: string): FieldError[] {
  const seen = new Set<string>();
  return [
    ...each(spec.readinessGates, `${path}.readinessGates`, (gate, at) =>
      qualifiedName(`${at}.conditionType`, gate.conditionType),
    ),
    ...each(spec.schedulingGates, `${path}.schedulingGates`, (gate, at) => [
      ...qualifiedName(at, gate.name),
      ...unique(seen, at, gate.name),
    ]),
    ...validateSchedulingGroup(spec, `${path}.schedulingGroup.podGroupName`),
  ];
}

function validateSchedulingGroup({ schedulingGroup }: PodSpec, path: string): FieldError[] {
  if (schedulingGroup === undefined) return [];
  const { podGroupName } = schedulingGroup;
  if (podGroupName === undefined) return [invalid(path, null, 'must specify one of: `podGroupName`')];
  return dnsSubdomain(path, podGroupName);
}

function validateNames(spec: PodSpec, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const key of ['serviceAccountName', 'nodeName'] as const) {
    if (spec[key]) errors.push(...dnsSubdomain(`${path}.${key}`, spec[key]));
  }
  const deadline = spec.activeDeadlineSeconds;
  if (deadline !== undefined) {
    errors.push(...isInRange(deadline, 1, int32Max).map((m) => invalid(`${path}.activeDeadlineSeconds`, deadline, m)));
  }
  if (spec.hostname) errors.push(...dnsLabel(`${path}.hostname`, spec.hostname));
  if (spec.subdomain) errors.push(...dnsLabel(`${path}.subdomain`, spec.subdomain));
  return errors;
}

function validateHostnameOverride(spec: PodSpec, path: string): FieldError[] {
  const name = spec.hostnameOverride;
  if (name === undefined) return [];
  const at = `${path}.hostnameOverride`;
  const errors = [
    ...forbiddenIf(spec.setHostnameAsFQDN, at, 'may not be specified when setHostnameAsFQDN is true'),
    ...forbiddenIf(spec.hostNetwork, at, 'may not be specified when hostNetwork is true'),
  ];
  if (name.length > 64) errors.push(tooLong(at, 64));
  return [...errors, ...dnsSubdomain(at, name)];
}

/** `podName` is absent for templates, because the names of their pods are not known yet. */
export function validatePodSpec(spec: PodSpec, path: string, podName?: string, isPod = false): FieldError[] {
  const gracePeriod = spec.terminationGracePeriodSeconds;
  const volumes = validateVolumes(spec.volumes, podName, `${path}.volumes`);
  const context = { spec, volumes: volumes.usable, gracePeriod };
  const errors = [
    ...(gracePeriod === undefined ? [required(`${path}.terminationGracePeriodSeconds`)] : []),
    ...volumes.errors,
    ...validateResourceClaims(spec, path),
    ...validateContainers(context, `${path}.containers`),
    ...validateInitContainers(context, `${path}.initContainers`),
    ...validateEphemeralContainers(context, `${path}.ephemeralContainers`),
    ...validatePodLevelResources(spec, path),
    ...validateHost(spec, path, isPod),
    ...oneOf(`${path}.restartPolicy`, spec.restartPolicy, ['Always', 'OnFailure', 'Never']),
    ...oneOf(`${path}.dnsPolicy`, spec.dnsPolicy, ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']),
    ...validateLabels(spec.nodeSelector, `${path}.nodeSelector`),
    ...validatePodSecurityContext(spec, `${path}.securityContext`),
    ...validateSharedProcesses(spec, path),
    ...validateAffinity(spec.affinity, `${path}.affinity`),
    ...validateDns(spec, path),
    ...validateGates(spec, path),
    ...validateTopologySpread(spec.topologySpreadConstraints, `${path}.topologySpreadConstraints`),
    ...validateHostProcesses(spec, path),
    ...validateHostUsers(spec, path),
    ...validateHostnameOverride(spec, path),
    ...validateNames(spec, path),
    ...validateTolerations(spec.tolerations, `${path}.tolerations`),
    ...each(spec.hostAliases, `${path}.hostAliases`, (alias, at) => [
      ...validateIp(alias.ip, `${at}.ip`),
      ...each(alias.hostnames, `${at}.hostnames`, (name, nameAt) => dnsSubdomain(nameAt, name)),
    ]),
  ];
  return [...errors, ...validateClasses(spec, path), ...validateEnvFileVolumes(spec, path)];
}

function validateClasses(spec: PodSpec, path: string): FieldError[] {
  const { priorityClassName, runtimeClassName } = spec;
  const errors = priorityClassName ? dnsSubdomain(`${path}.priorityClassName`, priorityClassName) : [];
  if (runtimeClassName !== undefined) errors.push(...dnsSubdomain(`${path}.runtimeClassName`, runtimeClassName));
  errors.push(...oneOfIfSet(`${path}.preemptionPolicy`, spec.preemptionPolicy, ['PreemptLowerPriority', 'Never']));
  if (spec.overhead) errors.push(...validateResources({ limits: spec.overhead }, `${path}.overhead`));
  return [...errors, ...validateOs(spec, path)];
}

/** Validates a workload's pod template. */
export function validatePodTemplate(template: PodTemplateSpec, path: string): FieldError[] {
  const spec = template.spec ?? ({} as PodSpec);
  const errors = [
    ...validateLabels(template.metadata?.labels, `${path}.labels`),
    ...validateAnnotations(template.metadata?.annotations, `${path}.annotations`),
    ...validatePodAnnotations(template.metadata?.annotations, spec, `${path}.annotations`),
    ...validatePodSpec(spec, `${path}.spec`),
    ...validateAnnotationsAgainstFields(template.metadata, spec, `${path}.spec`),
  ];
  if (template.spec?.ephemeralContainers?.length) {
    errors.push(forbidden(`${path}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template'));
  }
  return errors;
}
