/** Validates objects of built-in kinds by calling the validators in each kind's `Kind` record. */
import { newErrors, type FieldError } from '../meta/field-error.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import { nameIsDnsSubdomain } from '../meta/names.ts';
import { validateFinalizerDomain, validateObjectMeta, validateObjectMetaUpdate } from '../meta/object-meta.ts';
import { apiVersionOf, type GroupVersionKind } from '../schema/schema.ts';
import type { Kind } from './kind.ts';
import { kindOf } from './lookup.ts';

function recordOf(gvk: GroupVersionKind): Kind {
  const record = kindOf(gvk);
  if (record === undefined) throw new Error(`${apiVersionOf(gvk)} has no built-in kind ${gvk.kind}`);
  return record;
}

/** These API groups accept finalizer names without a domain prefix, as custom resources do. */
const withAnyFinalizers = new Set(
  ['admissionregistration', 'apiextensions', 'apiregistration', 'coordination', 'node'].map((name) => `${name}.k8s.io`),
).add('policy');

function validateNewFinalizers({ group }: GroupVersionKind, { metadata }: KubeObject, old?: KubeObject): FieldError[] {
  if (withAnyFinalizers.has(group)) return [];
  return (metadata?.finalizers ?? []).flatMap((finalizer, i) =>
    old?.metadata?.finalizers?.includes(finalizer)
      ? []
      : validateFinalizerDomain(finalizer, `metadata.finalizers[${i}]`),
  );
}

/** Validates a new object, which is already decoded, defaulted, named and placed in its namespace. */
export function validateCreate(gvk: GroupVersionKind, object: KubeObject): FieldError[] {
  const { validate, info } = recordOf(gvk);
  const errors = validate?.(object) ?? validateObjectMeta(object.metadata, info.namespaced, nameIsDnsSubdomain);
  return [...errors, ...validateNewFinalizers(gvk, object)];
}

/** Returns an update's metadata errors, followed by the kind's `own` errors that do not duplicate them. */
function withMetadataErrors(object: KubeObject, old: KubeObject, own: FieldError[] = []): FieldError[] {
  const errors = validateObjectMetaUpdate(object.metadata, old.metadata);
  return [...errors, ...newErrors(own, errors)];
}

/** Validates an update. The caller must first fill a missing resourceVersion, uid or creationTimestamp from `old`. */
export const validateUpdate = (gvk: GroupVersionKind, object: KubeObject, old: KubeObject): FieldError[] => [
  ...withMetadataErrors(object, old, recordOf(gvk).validateUpdate?.(object, old)),
  ...validateNewFinalizers(gvk, object, old),
];

/** Validates an update through `/status`. `object` already has the old spec. */
export const validateStatusUpdate = (gvk: GroupVersionKind, object: KubeObject, old: KubeObject): FieldError[] =>
  withMetadataErrors(object, old, recordOf(gvk).validateStatusUpdate?.(object, old));

export function validateSubresourceUpdate(
  gvk: GroupVersionKind,
  subresource: string,
  object: KubeObject,
  old: KubeObject,
): FieldError[] {
  if (subresource === 'status') return validateStatusUpdate(gvk, object, old);
  const own = recordOf(gvk).validateSubresource?.[subresource];
  return own ? withMetadataErrors(object, old, own(object, old)) : validateUpdate(gvk, object, old);
}
