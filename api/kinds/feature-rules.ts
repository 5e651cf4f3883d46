/**
 * While a feature gate is off, the server drops the feature's fields and refuses values that need the feature.
 * An update may keep the fields and values that the old object already has.
 */
import { isObject } from '../../base/json-object.ts';
import { invalid, notSupported, type FieldError } from '../meta/field-error.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import { isOff, type Features } from '../schema/features.ts';
import { schemaOf, structOf, typeNode, type TypeNode } from '../schema/schema.ts';
import type { HorizontalPodAutoscaler } from '../types/autoscaling-v2.ts';
import type { Kind } from './kind.ts';

type Kinded = Pick<Kind, 'info' | 'podSpecOf'>;
type Visit = (gate: string, holder: Record<string, unknown>, field: string) => void;

/** Visits each field below `value` that is set and has a feature gate in the type table. */
function visitGated(value: unknown, node: TypeNode, visit: Visit): void {
  if (node.kind === 'list' || node.kind === 'map') {
    for (const item of Object.values(value ?? {})) visitGated(item, node.element, visit);
  } else if (node.kind === 'struct' && isObject(value)) {
    const { fields } = structOf(node.name);
    for (const name of Object.keys(value)) {
      const field = fields.get(name);
      if (field === undefined || value[name] === undefined) continue;
      if (field.fact.featureGate !== undefined) visit(field.fact.featureGate, value, name);
      if (typeof value[name] === 'object') visitGated(value[name], field.node, visit);
    }
  }
}

function gatesOf(object: KubeObject | undefined, node: TypeNode): Set<string> {
  const gates = new Set<string>();
  visitGated(object, node, (gate) => gates.add(gate));
  return gates;
}

export function dropDisabledFields(
  { info }: Kinded,
  object: KubeObject,
  old: KubeObject | undefined,
  features: Features,
): void {
  if (schemaOf(info) === undefined) return;
  // A stored Deployment may use a disabled feature. It would create ReplicaSets forever if they lost its fields.
  if (object.metadata?.ownerReferences?.some(({ kind }) => kind === 'Deployment') && info.kind === 'ReplicaSet') return;
  const node = typeNode(info.typeName);
  let inUse: Set<string> | undefined;
  visitGated(object, node, (gate, holder, field) => {
    if (!isOff(gate, features)) return;
    inUse ??= gatesOf(old, node);
    if (!inUse.has(gate)) delete holder[field];
  });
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
  if (!features.has('HPAScaleToZero') && info.group === 'autoscaling') {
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
