import { isPodFinished } from '../../pods/pod-phase.ts';
import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { deepEqual } from '../../meta/deep-equal.ts';
import { fieldAt, fieldOr, fieldPaths, metadataLabels } from '../../meta/fields.ts';
import { isDns1123Label } from '../../meta/names.ts';
import { appArmorAnnotation, appArmorOfAnnotation } from '../../pods/app-armor.ts';
import { allContainers } from '../../pods/containers.ts';
import { defaultPodLevelResources } from '../../pods/pod-level-resources.ts';
import { qosClassOf } from '../../pods/qos-class.ts';
import type { Pod, PodStatus } from '../../types/core-v1.ts';
import type { LabelSelectorRequirement } from '../../types/meta-v1.ts';
import { podWarnings } from '../../warnings/pod-warnings.ts';
import { kind } from '../kind.ts';
import type { WriteContext } from '../write-context.ts';
import { podColumns } from './pod-columns.ts';
import { podDefaults, podPartDefaults } from './pod-defaults.ts';
import { validatePodResize } from './pod-resize.ts';
import { takeEphemeralContainers, takeResources } from './pod-subresources.ts';
import {
  validateEphemeralContainersUpdate,
  validatePodCreate,
  validatePodStatusUpdate,
  validatePodUpdate,
} from './pod-validation.ts';

const graceSecondsDefault = 30;

/** Returns the grace period for a deletion. It is 0 if the pod has no node or has finished. */
function graceSecondsOf(pod: Pod, requested: number | undefined): number {
  if (!pod.spec?.nodeName || isPodFinished(pod)) return 0;
  const seconds = requested ?? pod.spec.terminationGracePeriodSeconds ?? graceSecondsDefault;
  // A negative value becomes 1, not 0, so that the pod stays until the kubelet confirms the deletion.
  return seconds < 0 ? 1 : seconds;
}

/** Copies AppArmor profiles from annotations to the containers that have no `appArmorProfile`. */
function copyAppArmorAnnotations({ spec, metadata }: Pod, { warn }: WriteContext): void {
  if (spec === undefined || metadata?.annotations === undefined || spec.os?.name === 'windows') return;
  for (const container of allContainers({ spec })) {
    const key = appArmorAnnotation + container.name;
    const value = metadata.annotations[key];
    if (value === undefined || container.securityContext?.appArmorProfile) continue;
    const profile = appArmorOfAnnotation(value);
    if (profile !== undefined) {
      if (deepEqual(profile, spec.securityContext?.appArmorProfile)) continue;
      container.securityContext = { ...container.securityContext, appArmorProfile: profile };
    }
    warn?.(`metadata.annotations[${key}]: deprecated since v1.30; use the "appArmorProfile" field instead`);
  }
}

/**
 * For each key in an affinity term's `matchLabelKeys` and `mismatchLabelKeys`, adds a requirement with the pod's own
 * label value to the term's selector. Schedulers can therefore ignore these two fields.
 */
function mergeLabelKeys({ spec, metadata }: Pod): void {
  const labels = metadata?.labels ?? {};
  const requirements = (keys: readonly string[] | undefined, operator: string): LabelSelectorRequirement[] =>
    (keys ?? [])
      .filter((key) => Object.hasOwn(labels, key))
      .map((key) => ({ key, operator, values: [labels[key] ?? ''] }));
  for (const side of [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity]) {
    const terms = [
      ...(side?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(side?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => term.podAffinityTerm),
    ];
    for (const { labelSelector, matchLabelKeys, mismatchLabelKeys } of terms) {
      const merged = [...requirements(matchLabelKeys, 'In'), ...requirements(mismatchLabelKeys, 'NotIn')];
      if (labelSelector === undefined || merged.length === 0) continue;
      labelSelector.matchExpressions = [...(labelSelector.matchExpressions ?? []), ...merged];
    }
  }
}

/** Returns a pod's initial status, with the SchedulingGated reason if the pod has scheduling gates. */
function initialStatus(pod: Pod, nowMs: number): PodStatus {
  const status: PodStatus = { phase: 'Pending', qosClass: qosClassOf(pod) };
  if (!pod.spec?.schedulingGates?.length) return status;
  const message = 'Scheduling is blocked due to non-empty scheduling gates';
  const gated = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message };
  return { ...status, conditions: [{ ...gated, lastTransitionTime: rfc3339(nowMs) }] };
}

const keptStatusFields = [
  'qosClass',
  'observedGeneration',
  'resourceClaimStatuses',
  'extendedResourceClaimStatus',
] as const;

/** Keeps the status fields that clients built for an older Kubernetes do not know, and therefore omit. */
function keepOmittedStatus(status: PodStatus, old: PodStatus): void {
  for (const field of keptStatusFields)
    if (!status[field] && old[field]) Object.assign(status, { [field]: old[field] });
  const oldConditions = Map.groupBy(old.conditions ?? [], ({ type }) => type);
  for (const condition of status.conditions ?? []) {
    const generation = oldConditions.get(condition.type)?.shift()?.observedGeneration;
    if (generation) condition.observedGeneration ||= generation;
  }
}

function nameWarnings(name: string | undefined): string[] {
  const messages = isDns1123Label(name ?? '');
  if (messages.length === 0) return [];
  const what =
    "this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended";
  return [`metadata.name: ${what}: [${messages.join(' ')}]`];
}

const podIPs = (object: unknown): string => ((object as Pod).status?.podIPs ?? []).map(({ ip }) => ip ?? '').join(',');

export const pod = kind<Pod>({
  group: '',
  version: 'v1',
  plural: 'pods',
  subresourceActions: {
    attach: 'attach',
    binding: 'bind',
    eviction: 'evict',
    exec: 'exec',
    log: 'readLog',
    portforward: 'forwardPorts',
    proxy: 'proxyPod',
  },
  generationOf: ['spec'],
  returnsDeleted: true,
  validate: validatePodCreate,
  validateUpdate: validatePodUpdate,
  validateStatusUpdate: validatePodStatusUpdate,
  validateSubresource: { ephemeralcontainers: validateEphemeralContainersUpdate, resize: validatePodResize },
  warnings: ({ metadata, spec }, old) =>
    old === undefined ? [...nameWarnings(metadata?.name), ...podWarnings(metadata, spec, '')] : [],
  defaults: podDefaults,
  partDefaults: podPartDefaults,
  prepareForCreate(object, context) {
    mergeLabelKeys(object);
    copyAppArmorAnnotations(object, context);
    const fixed = context.features.has('PodLevelResourcesFixDefaulting');
    if (object.spec !== undefined) defaultPodLevelResources(object.spec, fixed);
    object.status = initialStatus(object, context.nowMs);
  },
  prepareForUpdate(object, old, { features }) {
    object.status = old.status;
    // keep the old pod-level resources if the request has none, because older clients omit the field
    const kept = features.has('PodLevelResourcesFixDefaulting') ? old.spec?.resources : undefined;
    if (kept !== undefined && object.spec !== undefined) object.spec.resources ??= kept;
  },
  prepareForStatusUpdate(object, old) {
    const { deletionTimestamp: _, ownerReferences: __, ...metadata } = object.metadata ?? {};
    const { deletionTimestamp, ownerReferences } = old.metadata ?? {};
    object.metadata = { ...metadata, ...(deletionTimestamp && { deletionTimestamp }) };
    if (ownerReferences) object.metadata.ownerReferences = ownerReferences;
    keepOmittedStatus((object.status ??= {}), old.status ?? {});
  },
  prepareForSubresource: {
    ephemeralcontainers: takeEphemeralContainers,
    resize: takeResources,
  },
  resetFields: { status: ['spec', 'metadata.deletionTimestamp', 'metadata.ownerReferences'] },
  podSpecOf: (object) => object.spec,
  graceSecondsOf,
  columns: podColumns,
  fieldLabels: {
    ...metadataLabels,
    ...fieldPaths('spec.nodeName', 'spec.restartPolicy', 'spec.schedulerName', 'spec.serviceAccountName'),
    ...fieldPaths('status.phase', 'status.podIP', 'status.nominatedNodeName'),
    'spec.hostNetwork': fieldOr('false', 'spec.hostNetwork'),
    'status.podIPs': podIPs,
    'spec.host': fieldAt('spec.nodeName'),
  },
});
