import { withErrorLimit, type FieldError } from '../../api/meta/field-error.ts';
import { newInvalid } from '../../api/meta/status.ts';
import { validateCreate, validateSubresourceUpdate, validateUpdate } from '../../api/kinds/validate.ts';
import { validateFeatures } from '../../api/kinds/feature-rules.ts';
import type { Features } from '../../api/schema/features.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { gvkOf } from '../registry/resource-names.ts';

function refuseIfInvalid(entry: ResourceEntry, object: KubeObject, validate: () => FieldError[]): void {
  const errors = withErrorLimit(validate);
  if (errors.length === 0) return;
  // Errors use the group and kind of the storage version, e.g. the core group for an Event of events.k8s.io.
  // For a custom object, errors use the `kind` that the client sent, even if it is the wrong kind.
  const { group, kind } = entry.custom ? gvkOf(entry) : (entry.conversion ?? gvkOf(entry));
  throw newInvalid({ group, kind: (entry.custom && object.kind) ?? kind }, object.metadata?.name ?? '', errors);
}

export function validateNew(
  entry: ResourceEntry,
  object: KubeObject,
  features: Features,
  found: readonly FieldError[] = [],
): void {
  const { custom, info } = entry;
  refuseIfInvalid(entry, object, () => {
    if (custom !== undefined) return [...found, ...custom.kind.validateNew(object)];
    return [...found, ...validateCreate(info, object), ...validateFeatures(entry, object, undefined, features)];
  });
}

export function validateChange(
  entry: ResourceEntry,
  object: KubeObject,
  old: KubeObject,
  subresource: string,
  features: Features,
  found: readonly FieldError[] = [],
): void {
  const { custom, info } = entry;
  refuseIfInvalid(entry, object, () => {
    if (custom !== undefined) return custom.kind.validateChange(object, old, subresource);
    const errors =
      subresource === ''
        ? validateUpdate(info, object, old)
        : validateSubresourceUpdate(info, subresource, object, old);
    return [...found, ...errors, ...validateFeatures(entry, object, old, features)];
  });
}
