/** Returns warnings about valid pods and pod templates. */
import { deepEqual } from '../meta/deep-equal.ts';
import { isDns1123Label } from '../meta/names.ts';
import { appArmorAnnotation, appArmorOfAnnotation } from '../pods/app-armor.ts';
import { containersOf } from '../pods/containers.ts';
import type {
  Container,
  ContainerPort,
  EnvVar,
  PodAffinity,
  PodSpec,
  PodTemplateSpec,
  Volume,
} from '../types/core-v1.ts';
import type { ObjectMeta } from '../types/meta-v1.ts';
import { claimSpecWarnings, deprecatedVolumes, fractionWarning } from './claim-warnings.ts';
import { nodeLabelWarning, nodeSelectorTermWarnings } from './node-labels.ts';
import { checkWarningsMax, pathOverlapWarnings } from './path-overlaps.ts';
import { simulationWarnings } from './simulation-warnings.ts';

const oldAnnotations: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod': 'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
};
const podSeccomp = 'seccomp.security.alpha.kubernetes.io/pod';
const containerSeccomp = 'container.seccomp.security.alpha.kubernetes.io/';

const emptySelector = 'a null labelSelector results in matching no pod';

function placementWarnings(spec: PodSpec, at: string): string[] {
  const warnings: string[] = [];
  for (const key of Object.keys(spec.nodeSelector ?? {})) {
    const why = nodeLabelWarning(key);
    if (why !== undefined) warnings.push(`${at}.nodeSelector[${key}]: ${why}`);
  }
  const affinity = spec.affinity?.nodeAffinity;
  const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
  const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';
  const nodes = `${at}.affinity.nodeAffinity`;
  for (const [i, term] of (affinity?.[requiredField]?.nodeSelectorTerms ?? []).entries()) {
    warnings.push(...nodeSelectorTermWarnings(term, `${nodes}.${requiredField}.nodeSelectorTerms[${i}]`, false));
  }
  for (const [i, term] of (affinity?.[preferredField] ?? []).entries()) {
    warnings.push(...nodeSelectorTermWarnings(term.preference, `${nodes}.${preferredField}[${i}].preference`, true));
  }
  for (const [i, { topologyKey, labelSelector }] of (spec.topologySpreadConstraints ?? []).entries()) {
    const path = `${at}.topologySpreadConstraints[${i}]`;
    const why = nodeLabelWarning(topologyKey);
    if (why !== undefined) warnings.push(`${path}.topologyKey: ${topologyKey} is ${why}`);
    if (!labelSelector) warnings.push(`${path}.labelSelector: ${emptySelector}`);
  }
  return warnings;
}

function volumeWarnings(volumes: readonly Volume[] | undefined, at: string): string[] {
  return (volumes ?? []).flatMap((volume, i) => {
    const path = `${at}.volumes[${i}]`;
    const gone = (Object.keys(deprecatedVolumes) as (keyof typeof deprecatedVolumes)[]).filter((key) => volume[key]);
    const claim = volume.ephemeral?.volumeClaimTemplate;
    return [
      ...gone.map((key) => `${path}.${deprecatedVolumes[key][0]}: ${deprecatedVolumes[key][1]}`),
      ...(claim ? claimSpecWarnings(claim.spec, `${path}.ephemeral.volumeClaimTemplate.spec`) : []),
    ];
  });
}

function repeated<T>(items: readonly T[] | undefined, key: (item: T) => string, path: string, what: string): string[] {
  const seen = new Set<string>();
  return (items ?? []).flatMap((item, i) => {
    const again = seen.has(key(item));
    seen.add(key(item));
    return again ? [`${path}[${i}].${what}: duplicate ${what} ${JSON.stringify(key(item))}`] : [];
  });
}

/**
 * Warns if a variable hides an earlier one with the same name, unless its value extends the earlier one, as in
 * `$(PATH):/bin`.
 */
function envWarnings(env: readonly EnvVar[] | undefined, path: string): string[] {
  const seen = new Set<string>();
  return (env ?? []).flatMap(({ name, value = '', valueFrom }, i) => {
    const again = seen.has(name);
    seen.add(name);
    const reference = `$(${name})`;
    const hides = valueFrom !== undefined || value === reference || !value.includes(reference);
    if (!again || !hides) return [];
    return [
      `${path}[${i}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`,
    ];
  });
}

type Visited = readonly (readonly [container: Container, path: string])[];

function containerWarnings(
  visited: Visited,
  spec: PodSpec,
  meta: ObjectMeta | undefined,
  annotations: string,
  ofTemplate: boolean,
): string[] {
  return visited.flatMap(([container, path]) => {
    const warnings: string[] = [];
    const has = (key: string): boolean => meta?.annotations?.[key] !== undefined;
    const seccomp = containerSeccomp + container.name;
    if (!container.securityContext?.seccompProfile && has(seccomp)) {
      warnings.push(`${annotations}[${seccomp}]: non-functional in v1.27+; use the "seccompProfile" field instead`);
    }
    const appArmor = appArmorAnnotation + container.name;
    const podProfile = spec.securityContext?.appArmorProfile;
    const repeatsPod = podProfile && deepEqual(podProfile, appArmorOfAnnotation(meta?.annotations?.[appArmor] ?? ''));
    if (ofTemplate && !container.securityContext?.appArmorProfile && has(appArmor) && !repeatsPod) {
      warnings.push(`${annotations}[${appArmor}]: deprecated since v1.30; use the "appArmorProfile" field instead`);
    }
    for (const resource of ['memory', 'ephemeral-storage']) {
      for (const list of ['limits', 'requests'] as const) {
        const at = `${path}.resources.${list}[${resource}]`;
        warnings.push(...fractionWarning(at, container.resources?.[list]?.[resource]));
      }
    }
    return [...warnings, ...envWarnings(container.env, `${path}.env`)];
  });
}

function portPairWarning(port: ContainerPort, other: ContainerPort): string | undefined {
  const ip = port.hostIP ?? '';
  const otherIp = other.hostIP ?? '';
  const host = port.hostPort ?? 0;
  const otherHost = other.hostPort ?? 0;
  if (ip === otherIp && host === otherHost) return 'duplicate';
  if (host === 0 || otherHost === 0) return 'overlapping';
  return host === otherHost && (ip === '') !== (otherIp === '') ? 'dangerously ambiguous' : undefined;
}

type PlacedPort = readonly [port: ContainerPort, at: string];

/**
 * Returns index keys for a port, so that conflicts are found without comparing every pair of ports. Store the port
 * under the `noted` keys, and look up conflicting ports under the `clashing` keys.
 */
function portSlots({ containerPort, protocol = '', hostPort = 0, hostIP = '' }: ContainerPort) {
  const all = `${containerPort}/${protocol}`;
  const unbound = `${all} 0`;
  const host = `${all} ${hostPort}`;
  const noted = [all, host, `${host} ${hostIP}`];
  if (hostPort === 0) return { noted, clashing: [all] };
  return { noted, clashing: hostIP === '' ? [unbound, host] : [unbound, `${host} `, `${host} ${hostIP}`] };
}

function portPairWarnings(ports: readonly PlacedPort[]): string[] {
  const warnings: string[] = [];
  const slots = new Map<string, number[]>();
  for (const [i, [port, at]] of ports.entries()) {
    const { noted, clashing } = portSlots(port);
    const others = clashing.flatMap((slot) => slots.get(slot) ?? []).sort((a, b) => a - b);
    for (const index of others) {
      const [other, where] = ports[index]!;
      warnings.push(`${at}: ${portPairWarning(port, other)} port definition with ${where}`);
      if (warnings.length === checkWarningsMax) return warnings;
    }
    for (const slot of noted) slots.getOrInsert(slot, []).push(i);
  }
  return warnings;
}

function portWarnings(visited: Visited): string[] {
  const names = new Map<string, string>();
  const ports = visited.flatMap(([container, path]) =>
    (container.ports ?? []).map((port, i): PlacedPort => [port, `${path}.ports[${i}]`]),
  );
  const warnings = portPairWarnings(ports);
  for (const [{ name = '', hostIP, hostPort, containerPort, protocol = '' }, at] of ports) {
    if (hostIP && !hostPort) {
      const shown = `{Name:${name} HostPort:0 ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
      warnings.push(`${at}: hostIP set without hostPort: ${shown}`);
    }
    if (!name) continue;
    const other = names.get(name);
    if (other === undefined) names.set(name, at);
    else {
      const used = `services and probes that select ports by name will use ${other}`;
      warnings.push(`${at}: duplicate port name ${JSON.stringify(name)} with ${other}, ${used}`);
    }
  }
  return warnings;
}

function affinityWarnings(affinity: PodAffinity | undefined, path: string): string[] {
  const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
  const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';
  return [
    ...(affinity?.[requiredField] ?? []).flatMap(({ labelSelector }, i) =>
      labelSelector ? [] : [`${path}.${requiredField}[${i}].labelSelector: ${emptySelector}`],
    ),
    ...(affinity?.[preferredField] ?? []).flatMap(({ podAffinityTerm }, i) =>
      podAffinityTerm.labelSelector
        ? []
        : [`${path}.${preferredField}[${i}].podAffinityTerm.labelSelector: ${emptySelector}`],
    ),
  ];
}

/** `path` is '' for a pod, and for example `spec.template` for a template. */
export function podWarnings(meta: ObjectMeta | undefined, spec: PodSpec | undefined, path: string): string[] {
  if (spec === undefined) return [];
  const at = path === '' ? 'spec' : `${path}.spec`;
  const annotations = path === '' ? 'metadata.annotations' : `${path}.metadata.annotations`;
  const visited = containersOf(spec, at);
  const old = Object.keys(oldAnnotations).filter((key) => meta?.annotations?.[key] !== undefined);
  const seccomp = !spec.securityContext?.seccompProfile && meta?.annotations?.[podSeccomp] !== undefined;
  const pullSecrets = spec.imagePullSecrets ?? [];
  return [
    ...placementWarnings(spec, at),
    ...old.map((key) => `${annotations}[${key}]: ${oldAnnotations[key] as string}`),
    ...simulationWarnings(meta?.annotations ?? {}, annotations),
    ...volumeWarnings(spec.volumes, at),
    ...pathOverlapWarnings(spec.volumes),
    ...repeated(spec.hostAliases, ({ ip }) => ip, `${at}.hostAliases`, 'ip'),
    ...repeated(pullSecrets, ({ name }) => name ?? '', `${at}.imagePullSecrets`, 'name'),
    ...pullSecrets.flatMap(({ name }, i) => (name ? [] : [`${at}.imagePullSecrets[${i}].name: invalid empty name ""`])),
    ...['memory', 'ephemeral-storage'].flatMap((name) =>
      fractionWarning(`${at}.overhead[${name}]`, spec.overhead?.[name]),
    ),
    ...(seccomp
      ? [`${annotations}[${podSeccomp}]: non-functional in v1.27+; use the "seccompProfile" field instead`]
      : []),
    ...containerWarnings(visited, spec, meta, annotations, path !== ''),
    ...portWarnings(visited),
    ...((spec.terminationGracePeriodSeconds ?? 0) < 0
      ? [`${at}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`]
      : []),
    ...affinityWarnings(spec.affinity?.podAffinity, `${at}.affinity.podAffinity`),
    ...affinityWarnings(spec.affinity?.podAntiAffinity, `${at}.affinity.podAntiAffinity`),
  ];
}

export const templateWarnings = (template: PodTemplateSpec | undefined, path = 'spec.template'): string[] =>
  podWarnings(template?.metadata, template?.spec, path);

/** For kinds whose name becomes a part of their pods' names. */
export function podNameWarnings(name: string | undefined): string[] {
  const messages = isDns1123Label(name ?? '');
  if (messages.length === 0) return [];
  const what =
    'this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended';
  return [`metadata.name: ${what}: [${messages.join(' ')}]`];
}
