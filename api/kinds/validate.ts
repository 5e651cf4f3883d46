/** Validates objects of built-in kinds by calling the validators in each kind's `Kind` record. */
import { isObject } from '../../base/json-object.ts';
import { newErrors, type FieldError } from '../meta/field-error.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import { nameIsDnsSubdomain } from '../meta/names.ts';
import { validateFinalizerDomain, validateObjectMeta, validateObjectMetaUpdate } from '../meta/object-meta.ts';
import { parseQuantity } from '../meta/quantity.ts';
import { apiVersionOf, structOf, typeNode, type GroupVersionKind, type TypeNode } from '../schema/schema.ts';
import type { Kind } from './kind.ts';
import { kindOf } from './lookup.ts';

type UpdateValidator = (object: KubeObject, old: KubeObject) => FieldError[];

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
  const before = new Set(old?.metadata?.finalizers);
  return (metadata?.finalizers ?? []).flatMap((finalizer, i) =>
    before.has(finalizer) ? [] : validateFinalizerDomain(finalizer, `metadata.finalizers[${i}]`),
  );
}

/** Validates a new object, which is already decoded, defaulted, named and placed in its namespace. */
export function validateCreate(gvk: GroupVersionKind, object: KubeObject): FieldError[] {
  const { validate, info } = recordOf(gvk);
  const errors = validate?.(object) ?? validateObjectMeta(object.metadata, info.namespaced, nameIsDnsSubdomain);
  return [...errors, ...validateNewFinalizers(gvk, object)];
}

/** Returns a copy of `old` in which each quantity that has the same value in `now` also has the same notation. */
function inNotationOf(now: unknown, old: unknown, node: TypeNode | undefined): unknown {
  if (node?.kind === 'quantity' && typeof now === 'string' && typeof old === 'string') {
    return now !== old && parseQuantity(now).nano === parseQuantity(old).nano ? now : old;
  }
  if (node?.kind === 'list' && Array.isArray(now) && Array.isArray(old)) {
    return old.map((item, i) => inNotationOf(now[i], item, node.element));
  }
  if ((node?.kind !== 'map' && node?.kind !== 'struct') || !isObject(now) || !isObject(old)) return old;
  const nodeOf = (key: string): TypeNode | undefined =>
    node.kind === 'map' ? node.element : structOf(node.name).fields.get(key)?.node;
  return Object.fromEntries(Object.keys(old).map((key) => [key, inNotationOf(now[key], old[key], nodeOf(key))]));
}

/** Returns an update's metadata errors, followed by the errors of `validate` that do not duplicate them. */
function updateErrors(
  gvk: GroupVersionKind,
  object: KubeObject,
  old: KubeObject,
  validate: UpdateValidator,
): FieldError[] {
  let own = validate(object, old);
  // Validators compare immutable fields as text, but `1Gi` equals `1073741824`. So after an error, validate again
  // with the old quantities written like the new ones.
  if (own.length > 0) {
    own = validate(object, inNotationOf(object, old, typeNode(recordOf(gvk).info.typeName)) as KubeObject);
  }
  const errors = validateObjectMetaUpdate(object.metadata, old.metadata);
  return [...errors, ...newErrors(own, errors)];
}

/**
 * Drops the errors that the stored object already has. An older release with fewer rules may have stored an invalid
 * object, and clients must still be able to update that object, for example to remove a finalizer.
 */
const keepingStoredFaults =
  (validate: UpdateValidator = () => []): UpdateValidator =>
  (object, old) => {
    const errors = validate(object, old);
    return errors.length === 0 ? errors : newErrors(errors, validate(old, old));
  };

/** Validates an update. The caller must first fill a missing resourceVersion, uid or creationTimestamp from `old`. */
export const validateUpdate = (gvk: GroupVersionKind, object: KubeObject, old: KubeObject): FieldError[] => [
  ...updateErrors(gvk, object, old, keepingStoredFaults(recordOf(gvk).validateUpdate)),
  ...validateNewFinalizers(gvk, object, old),
];

/** Validates an update through `/status`. `object` already has the old spec. */
export const validateStatusUpdate = (gvk: GroupVersionKind, object: KubeObject, old: KubeObject): FieldError[] =>
  updateErrors(gvk, object, old, keepingStoredFaults(recordOf(gvk).validateStatusUpdate));

export function validateSubresourceUpdate(
  gvk: GroupVersionKind,
  subresource: string,
  object: KubeObject,
  old: KubeObject,
): FieldError[] {
  if (subresource === 'status') return validateStatusUpdate(gvk, object, old);
  const own = recordOf(gvk).validateSubresource?.[subresource];
  return own ? updateErrors(gvk, object, old, own) : validateUpdate(gvk, object, old);
}
