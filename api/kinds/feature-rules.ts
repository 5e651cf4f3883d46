/**
 * While a feature gate is off, the server drops the feature's fields and refuses values that need the feature.
 * An update may keep the fields and values that the old object already has.
 */
import { isObject } from '../../base/json-object.ts';
import { invalid, notSupported, type FieldError } from '../meta/field-error.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import type { Feature, Features } from '../schema/features.ts';
import type { HorizontalPodAutoscaler } from '../types/autoscaling-v2.ts';
import type { Kind } from './kind.ts';

/** A row of `dropped` with this kind applies to all kinds with a pod spec, and its path is relative to that spec. */
const podSpec = 'PodSpec';

type Kinded = Pick<Kind, 'info' | 'podSpecOf'>;

/** The fields of each feature, by kind. `[]` stands for every item of a list. */
const dropped: readonly (readonly [feature: Feature, kind: string, path: string])[] = [
  ['ClusterTrustBundleProjection', podSpec, 'volumes.[].projected.sources.[].clusterTrustBundle'],
  ['CoordinatedLeaderElection', 'Lease', 'spec.preferredHolder'],
  ['CoordinatedLeaderElection', 'Lease', 'spec.strategy'],
  ['DRAPartitionableDevicesType', 'ResourcePoolStatusRequest', 'spec.defaultPartitionTypeAttribute'],
  ['DRAPartitionableDevicesType', 'ResourceSlice', 'spec.partitionTypeAttribute'],
  ['GenericWorkload', podSpec, 'schedulingGroup'],
  ['MaxUnavailableStatefulSet', 'StatefulSet', 'spec.updateStrategy.rollingUpdate.maxUnavailable'],
  ['PodCertificateRequest', podSpec, 'volumes.[].projected.sources.[].podCertificate'],
  ['VolumeLimitScaling', 'CSIDriver', 'spec.preventPodSchedulingIfMissing'],
];

/** The values at a path. */
const valuesAt = (value: unknown, steps: readonly string[]): unknown[] =>
  steps.reduce<unknown[]>(
    (values, step) =>
      values.flatMap((each) => {
        if (step === '[]') return Array.isArray(each) ? each : [];
        return isObject(each) && each[step] !== undefined ? [each[step]] : [];
      }),
    [value],
  );

function dropField(object: unknown, old: unknown, path: string): void {
  const steps = path.split('.');
  if (valuesAt(old, steps).length > 0) return;
  const field = steps.pop() ?? '';
  for (const holder of valuesAt(object, steps)) if (isObject(holder)) delete holder[field];
}

export function dropDisabledFields(
  { info, podSpecOf }: Kinded,
  object: KubeObject,
  old: KubeObject | undefined,
  features: Features,
): void {
  for (const [feature, kind, path] of dropped) {
    if (features.has(feature)) continue;
    if (kind === info.kind) dropField(object, old, path);
    else if (kind === podSpec) dropField(podSpecOf?.(object), old && podSpecOf?.(old), path);
  }
}

/** The path of the pod spec in error messages, by kind. */
const podSpecPaths: Readonly<Record<string, string>> = {
  Pod: 'spec',
  PodTemplate: 'template.spec',
  CronJob: 'spec.jobTemplate.spec.template.spec',
};

const minReplicasOf = (object: KubeObject | undefined): number | undefined =>
  (object as HorizontalPodAutoscaler | undefined)?.spec?.minReplicas;

/** Returns an error for each value that needs a feature which is off. */
export function validateFeatures(
  { info, podSpecOf }: Kinded,
  object: KubeObject,
  old: KubeObject | undefined,
  features: Features,
): FieldError[] {
  const errors: FieldError[] = [];
  if (!features.has('HPAScaleToZero') && info.kind === 'HorizontalPodAutoscaler') {
    const why = 'must be greater than or equal to 1';
    if (minReplicasOf(object) === 0 && minReplicasOf(old) !== 0) errors.push(invalid('spec.minReplicas', 0, why));
  }
  if (!features.has('SELinuxMount')) {
    const [policy, before] = [object, old].map(
      (each) => each && podSpecOf?.(each)?.securityContext?.seLinuxChangePolicy,
    );
    const path = `${podSpecPaths[info.kind] ?? 'spec.template.spec'}.securityContext.seLinuxChangePolicy`;
    if (policy === 'MountOption' && before === undefined) errors.push(notSupported(path, policy, ['Recursive']));
  }
  return errors;
}
