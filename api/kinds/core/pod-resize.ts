import { clone } from '../../meta/clone.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, newErrors, type FieldError } from '../../meta/field-error.ts';
import { hasPodLevelResources } from '../../pods/pod-quantities.ts';
import { qosClassOf } from '../../pods/qos-class.ts';
import type { Container, Pod, PodSpec, ResourceRequirements } from '../../types/core-v1.ts';
import { mirrorAnnotation } from '../../validation/pod-annotations.ts';
import { validatePod } from './pod-validation.ts';

const onlyCpuAndMemory = 'only cpu and memory resources are mutable';
type Quantities = Record<string, string> | undefined;

function validateOrder(spec: PodSpec, old: PodSpec): FieldError[] {
  return (['containers', 'initContainers'] as const).flatMap((list) => {
    const now = spec[list] ?? [];
    const before = old[list] ?? [];
    if (now.length !== before.length) {
      return [forbidden(`spec.${list}`, `${list} may not be added or removed on resize`)];
    }
    return before.flatMap(({ name }, i) =>
      now[i]?.name === name
        ? []
        : [forbidden(`spec.${list}[${i}].name`, `${list} may not be renamed or reordered on resize`)],
    );
  });
}

const lacks = (now: Quantities, before: Quantities): boolean =>
  Object.keys(before ?? {}).some((name) => !Object.hasOwn(now ?? {}, name));

function validateRemoved(now: Container | undefined, before: Container, path: string): FieldError[] {
  return (['requests', 'limits'] as const)
    .filter((key) => lacks(now?.resources?.[key], before.resources?.[key]))
    .map((key) => forbidden(`${path}.${key}`, `resource ${key} cannot be removed`));
}

/** Returns `now` with CPU and memory reset to `before`. Any remaining difference is a forbidden change. */
function withoutAllowed(
  now: ResourceRequirements | undefined,
  before: ResourceRequirements | undefined,
): ResourceRequirements {
  const list = (key: 'requests' | 'limits'): Quantities => {
    const { cpu: _, memory: __, ...others } = now?.[key] ?? {};
    const { cpu, memory } = before?.[key] ?? {};
    return { ...others, ...(cpu !== undefined && { cpu }), ...(memory !== undefined && { memory }) };
  };
  return { ...(now?.claims && { claims: now.claims }), requests: list('requests'), limits: list('limits') };
}

/** True if two containers, or the resources of two pods, differ at most in CPU and memory. */
const isOnlyResized = (now: Pick<Container, 'resources'>, before: Pick<Container, 'resources'>): boolean => {
  const settled = { ...now, resources: withoutAllowed(now.resources, before.resources) };
  return semanticEqual(settled, { ...before, resources: { requests: {}, limits: {}, ...before.resources } });
};

function validateContainers(spec: PodSpec, old: PodSpec): FieldError[] {
  const errors: FieldError[] = [];
  const initNow = spec.initContainers ?? [];
  const initBefore = old.initContainers ?? [];
  for (const [i, before] of initBefore.entries()) {
    errors.push(...validateRemoved(initNow[i], before, `spec.initContainers[${i}].resources`));
  }
  for (const [i, before] of old.containers.entries()) {
    errors.push(...validateRemoved(spec.containers[i], before, `spec.containers[${i}].resources`));
  }
  for (const [i, now] of spec.containers.entries()) {
    if (!isOnlyResized(now, old.containers[i] as Container)) errors.push(forbidden('spec', onlyCpuAndMemory));
  }
  for (const [i, now] of initNow.entries()) {
    const before = initBefore[i] as Container;
    if (semanticEqual(now, before)) continue;
    const refuse = (why: string): void => void errors.push(forbidden(`spec.initContainers[${i}]`, why));
    if (!isOnlyResized(now, before)) refuse('only cpu and memory resources for init or sidecar containers are mutable');
    if (
      now.restartPolicy !== 'Always' &&
      now.resizePolicy?.some(({ restartPolicy }) => restartPolicy === 'RestartContainer')
    ) {
      refuse('non-sidecar init containers with a resize policy of RestartContainer cannot be resized');
    }
  }
  return errors;
}

export function validatePodResize(pod: Pod, oldPod: Pod): FieldError[] {
  const spec = pod.spec;
  const old = oldPod.spec;
  if (spec === undefined || old === undefined) return [];
  if (oldPod.metadata?.annotations?.[mirrorAnnotation] !== undefined) {
    return [forbidden('[]', 'static pods cannot be resized')];
  }
  if (old.os?.name === 'windows') return [forbidden('[]', 'windows pods cannot be resized')];
  const errors = newErrors(validatePod(pod), validatePod(oldPod)).filter(({ field }) => !field.startsWith('metadata.'));
  if ((oldPod.status?.qosClass ?? qosClassOf(oldPod)) !== qosClassOf(pod)) {
    const shown = pod.status?.qosClass ?? '';
    errors.push(invalid('spec', shown, 'Pod QOS Class may not change as a result of resizing'));
  }
  if (hasPodLevelResources(spec) || hasPodLevelResources(old)) {
    const keys = ['requests', 'limits'] as const;
    for (const key of keys.filter((one) => lacks(spec.resources?.[one], old.resources?.[one]))) {
      errors.push(forbidden(`spec.resources.${key}`, `pod-level resource ${key} cannot be removed`));
    }
    if (!isOnlyResized({ resources: spec.resources }, { resources: old.resources }))
      errors.push(forbidden('spec', `${onlyCpuAndMemory} at pod-level`));
  }
  const order = validateOrder(spec, old);
  if (order.length > 0) return [...errors, ...order];
  errors.push(...validateContainers(spec, old));
  if (errors.length > 0) return errors;
  const settled = clone(spec);
  settled.containers = old.containers;
  settled.initContainers = old.initContainers;
  settled.resources = old.resources;
  return semanticEqual(settled, old) ? [] : [forbidden('spec', onlyCpuAndMemory)];
}
