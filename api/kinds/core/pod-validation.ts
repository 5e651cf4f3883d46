import { clone } from '../../meta/clone.ts';
import { specEqual } from '../../meta/deep-equal.ts';
import { forbidden, internal, invalid, newErrors, type FieldError } from '../../meta/field-error.ts';
import { ipFamily, validateIp } from '../../meta/ip.ts';
import { isInRange, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { mayRestartAllContainers, restartsOnExit } from '../../pods/restart-policy.ts';
import type { Container, ContainerStatus, NodeSelectorTerm, Pod, PodSpec, Toleration } from '../../types/core-v1.ts';
import { dnsSubdomain, each, forbiddenIf, qualifiedName } from '../../validation/field-checks.ts';
import {
  mirrorAnnotation,
  validateAnnotationsAgainstFields,
  validatePodAnnotations,
  validatePodAnnotationsUpdate,
} from '../../validation/pod-annotations.ts';
import { validatePodSpec } from '../../validation/pod-spec.ts';
import { validateTolerations } from '../../validation/scheduling.ts';

const int32Max = 2 ** 31 - 1;
const empty = {} as PodSpec;

export function validatePod(pod: Pod): FieldError[] {
  const spec = pod.spec ?? empty;
  const isMirror = pod.metadata?.annotations?.[mirrorAnnotation] !== undefined;
  return [
    ...validateObjectMeta(pod.metadata, true, nameIsDnsSubdomain),
    ...validatePodAnnotations(pod.metadata?.annotations, spec, 'metadata.annotations'),
    ...validatePodSpec(spec, 'spec', pod.metadata?.name, true),
    ...forbiddenIf(isMirror && spec.resourceClaims?.length, '[]', 'static pods do not support resource claims'),
    ...(spec.serviceAccountName ? [] : tokensWithoutAccount(spec)),
    ...each(spec.containers, 'spec.containers', imageWithoutSpace),
    ...each(spec.initContainers, 'spec.initContainers', imageWithoutSpace),
    ...each(spec.ephemeralContainers, 'spec.ephemeralContainers', imageWithoutSpace),
  ];
}

/** Refuses token projections in a pod without a service account. Admission normally sets the account to `default`. */
const tokensWithoutAccount = (spec: PodSpec): FieldError[] =>
  each(spec.volumes, 'spec.volumes', (volume, at) =>
    each(volume.projected?.sources, `${at}.projected.sources`, (source, sourceAt) =>
      forbiddenIf(
        source.serviceAccountToken,
        `${sourceAt}.serviceAccountToken`,
        'must not be specified when serviceAccountName is not set',
      ),
    ),
  );

const imageWithoutSpace = (container: Container, at: string): FieldError[] => {
  const image = container.image ?? '';
  return image.trim() === image ? [] : [invalid(`${at}.image`, image, 'must not have leading or trailing whitespace')];
};

export function validatePodCreate(pod: Pod): FieldError[] {
  const spec = pod.spec ?? empty;
  return [
    ...validatePod(pod),
    ...validateAnnotationsAgainstFields(pod.metadata, spec, 'spec'),
    ...forbiddenIf(spec.ephemeralContainers?.length, 'spec.ephemeralContainers', 'cannot be set on create'),
    ...forbiddenIf(
      spec.nodeName && spec.schedulingGates?.length,
      'spec.nodeName',
      'cannot be set until all schedulingGates have been cleared',
    ),
  ];
}

/** Drops metadata errors, because `validateObjectMetaUpdate` reports them. Keeps errors of individual annotations. */
const withoutMetadata = (errors: readonly FieldError[]): FieldError[] =>
  errors.filter(({ field }) => !/^metadata\.(?!annotations\[)/.test(field));

const updatable = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
].join(',');

function validateDeadline(spec: PodSpec, old: PodSpec): FieldError[] {
  const at = 'spec.activeDeadlineSeconds';
  const now = spec.activeDeadlineSeconds;
  const before = old.activeDeadlineSeconds;
  if (now === undefined) {
    const why = 'must not update from a positive integer to nil value';
    return before === undefined ? [] : [invalid(at, null, why)];
  }
  const range = isInRange(now, 0, int32Max).map((message) => invalid(at, now, message));
  if (range.length > 0 || before === undefined || now <= before) return range;
  return [invalid(at, now, 'must be less than or equal to previous value')];
}

/** An update may only add tolerations or change their `tolerationSeconds`. */
function validateAddedTolerations(spec: PodSpec, old: PodSpec): FieldError[] {
  const at = 'spec.tolerations';
  const idOf = ({ key, operator, value, effect }: Toleration): string => JSON.stringify([key, operator, value, effect]);
  const now = new Set(spec.tolerations?.map(idOf));
  return (old.tolerations ?? []).every((before) => now.has(idOf(before)))
    ? validateTolerations(spec.tolerations, at)
    : [forbidden(at, 'existing toleration can not be modified except its tolerationSeconds')];
}

function validateRemovedGates(spec: PodSpec, old: PodSpec): FieldError[] {
  const before = new Set((old.schedulingGates ?? []).map((gate) => gate.name));
  return each(spec.schedulingGates, 'spec.schedulingGates', (gate, at) =>
    before.has(gate.name)
      ? []
      : [forbidden(`${at}.name`, `only deletion is allowed, but found new scheduling gate '${gate.name}'`)],
  );
}

/** True if the term `now` equals `before`, or only appends requirements to it. An empty term must stay empty. */
function onlyAdds(now: NodeSelectorTerm | undefined, before: NodeSelectorTerm): boolean {
  const lists = ['matchExpressions', 'matchFields'] as const;
  if (lists.every((key) => !before[key]?.length)) return lists.every((key) => !now?.[key]?.length);
  return lists.every((key) => {
    const old = before[key] ?? [];
    return old.length === 0 || specEqual((now?.[key] ?? []).slice(0, old.length), old);
  });
}

/** While a pod has scheduling gates, an update may narrow its choice of nodes. */
function validateNarrowing(spec: PodSpec, old: PodSpec): FieldError[] {
  const errors: FieldError[] = [];
  const selector = old.nodeSelector ?? {};
  if (Object.keys(selector).some((key) => spec.nodeSelector?.[key] !== selector[key])) {
    const why = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
    errors.push(invalid('spec.nodeSelector', spec.nodeSelector, why));
  }
  const needed = 'requiredDuringSchedulingIgnoredDuringExecution';
  const before = old.affinity?.nodeAffinity?.[needed]?.nodeSelectorTerms ?? [];
  const now = spec.affinity?.nodeAffinity?.[needed]?.nodeSelectorTerms ?? [];
  const at = `spec.affinity.nodeAffinity.${needed}.nodeSelectorTerms`;
  if (before.length > 0 && before.length !== now.length) {
    return [...errors, invalid(at, now, 'no additions/deletions to non-empty NodeSelectorTerms list are allowed')];
  }
  for (const [i, term] of before.entries()) {
    if (onlyAdds(now[i], term)) continue;
    errors.push(invalid(`${at}[${i}]`, now[i], 'only additions are allowed (no mutations or deletions)'));
  }
  return errors;
}

/** Returns the new spec with all mutable fields reset to their old values. Any remaining difference is forbidden. */
function withoutAllowedChanges(spec: PodSpec, old: PodSpec): PodSpec {
  const same = clone(spec);
  for (const [list, before] of [
    [same.containers, old.containers],
    [same.initContainers, old.initContainers],
  ] as const) {
    for (const [i, container] of (list ?? []).entries()) container.image = before?.[i]?.image;
  }
  same.activeDeadlineSeconds = old.activeDeadlineSeconds;
  same.schedulingGates = old.schedulingGates;
  same.tolerations = old.tolerations;
  if ((old.terminationGracePeriodSeconds ?? 0) < 0 && same.terminationGracePeriodSeconds === 1) {
    same.terminationGracePeriodSeconds = old.terminationGracePeriodSeconds;
  }
  // the node selector and node affinity are mutable while the pod has scheduling gates
  if (old.schedulingGates?.length) {
    same.nodeSelector = old.nodeSelector;
    const { nodeAffinity: _, ...others } = same.affinity ?? {};
    const affinity = { ...others, ...(old.affinity?.nodeAffinity && { nodeAffinity: old.affinity.nodeAffinity }) };
    same.affinity = Object.keys(affinity).length === 0 && old.affinity === undefined ? undefined : affinity;
  }
  return same;
}

/** Returns the path of the first differing field, for the error message. (kube-apiserver shows a diff of the spec.) */
function firstDifference(a: unknown, b: unknown, path = 'spec'): string {
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return path;
  const left = a as Record<string, unknown>;
  const right = b as Record<string, unknown>;
  const key = [...new Set([...Object.keys(left), ...Object.keys(right)])].find((k) => !specEqual(left[k], right[k]));
  if (key === undefined) return path;
  return firstDifference(left[key], right[key], Array.isArray(a) ? `${path}[${key}]` : `${path}.${key}`);
}

export function validatePodUpdate(pod: Pod, oldPod: Pod): FieldError[] {
  const spec = pod.spec ?? empty;
  const old = oldPod.spec ?? empty;
  const errors = [
    ...withoutMetadata(validatePod(pod)),
    ...validatePodAnnotationsUpdate(pod.metadata?.annotations, oldPod.metadata?.annotations),
  ];
  for (const key of ['containers', 'initContainers'] as const) {
    if ((spec[key] ?? []).length !== (old[key] ?? []).length) {
      return [...errors, forbidden(`spec.${key}`, 'pod updates may not add or remove containers')];
    }
  }
  errors.push(
    ...validateDeadline(spec, old),
    ...validateAddedTolerations(spec, old),
    ...validateRemovedGates(spec, old),
    ...(old.schedulingGates?.length ? validateNarrowing(spec, old) : []),
  );
  const same = withoutAllowedChanges(spec, old);
  if (!specEqual(same, old)) {
    const where = firstDifference(same, old);
    errors.push(forbidden('spec', `pod updates may not change fields other than ${updatable}\n${where} was changed`));
  }
  return errors;
}

/** `/ephemeralcontainers` can only add containers. */
export function validateEphemeralContainersUpdate(pod: Pod, oldPod: Pod): FieldError[] {
  if (oldPod.metadata?.annotations?.[mirrorAnnotation] !== undefined) {
    return [forbidden('[]', 'static pods do not support ephemeral containers')];
  }
  const at = 'spec.ephemeralContainers';
  const now = new Map((pod.spec?.ephemeralContainers ?? []).map((c) => [c.name, c]));
  const errors = [
    ...withoutMetadata(newErrors(validatePod(pod), validatePod(oldPod))),
    ...validatePodAnnotationsUpdate(pod.metadata?.annotations, oldPod.metadata?.annotations),
  ];
  for (const before of oldPod.spec?.ephemeralContainers ?? []) {
    const same = now.get(before.name);
    if (same === undefined)
      errors.push(forbidden(at, `existing ephemeral containers "${before.name}" may not be removed\n`));
    else if (!specEqual(same, before)) {
      errors.push(forbidden(at, `existing ephemeral containers "${before.name}" may not be changed\n`));
    }
  }
  return errors;
}

function validateIps(
  ips: { ip?: string }[] | undefined,
  old: { ip?: string }[] | undefined,
  path: string,
): FieldError[] {
  const before = new Set((old ?? []).map((entry) => entry.ip ?? ''));
  const errors = each(ips, path, (entry, at) => validateIp(entry.ip ?? '', at, before));
  const families = (ips ?? []).map((entry) => ipFamily(entry.ip ?? ''));
  const first = families.indexOf(undefined);
  if (first >= 0 && families.length > 1) {
    const why = `failed to check for dual stack with error:invalid IP[${first}]: ${ips?.[first]?.ip ?? ''}`;
    errors.push(internal(path, why));
  }
  if (families.length > 1 && (families.length > 2 || families[0] === families[1])) {
    errors.push(invalid(path, ips, 'may specify no more than one IP for each IP family'));
  }
  return errors;
}

/** A terminated container stays terminated, unless its pod restarts it. */
function validateTransitions(
  now: ContainerStatus[] | undefined,
  before: ContainerStatus[] | undefined,
  spec: PodSpec,
  path: string,
): FieldError[] {
  if (mayRestartAllContainers(spec)) return [];
  return each(before, path, (old, at) => {
    const ended = old.state?.terminated;
    if (!ended) return [];
    const container = spec.containers?.find(({ name }) => name === old.name) ?? { name: old.name };
    if (restartsOnExit(container, spec, ended.exitCode)) return [];
    const status = now?.find((s) => s.name === old.name);
    const why = 'may not be transitioned to non-terminated state';
    return status !== undefined && !status.state?.terminated ? [forbidden(`${at}.state`, why)] : [];
  });
}

const builtInConditions = new Set(['PodScheduled', 'Ready', 'Initialized']);

export function validatePodStatusUpdate(pod: Pod, oldPod: Pod): FieldError[] {
  const status = pod.status ?? {};
  const old = oldPod.status ?? {};
  const errors = [
    ...validatePodAnnotationsUpdate(pod.metadata?.annotations, oldPod.metadata?.annotations),
    ...validatePodAnnotations(pod.metadata?.annotations, pod.spec ?? empty, 'metadata.annotations'),
    ...each(status.conditions, 'status.conditions', (condition, at) =>
      builtInConditions.has(condition.type) ? [] : qualifiedName(`${at}.Type`, condition.type),
    ),
    ...forbiddenIf(
      (pod.spec?.nodeName ?? '') !== (oldPod.spec?.nodeName ?? ''),
      'status.nodeName',
      'may not be changed directly',
    ),
  ];
  if (status.nominatedNodeName && status.nominatedNodeName !== old.nominatedNodeName) {
    const at = 'status.nominatedNodeName';
    errors.push(
      ...dnsSubdomain(at, status.nominatedNodeName),
      ...forbiddenIf(Boolean(oldPod.spec?.nodeName), at, 'may not be set on pods that are already bound to a node'),
    );
  }
  if (old.qosClass !== undefined) errors.push(...validateImmutable(status.qosClass, old.qosClass, 'status.qosClass'));
  const spec = oldPod.spec ?? empty;
  errors.push(
    ...validateTransitions(status.containerStatuses, old.containerStatuses, spec, 'status.containerStatuses'),
    ...validateIps(status.podIPs, old.podIPs, 'status.podIPs'),
    ...validateIps(status.hostIPs, old.hostIPs, 'status.hostIPs'),
  );
  const first = status.podIPs?.[0]?.ip;
  if (first !== undefined && status.podIP !== first) {
    errors.push(invalid('status.podIPs[0].ip', first, 'must be equal to `podIP`'));
  }
  return errors;
}
