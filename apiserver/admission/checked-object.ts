import { decodePatched, type FieldValidation } from '../../api/codec/body.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { StatusError } from '../../api/meta/status.ts';
import { gvkOfObject, typeOf } from '../../api/schema/schema.ts';

/** Checks that a patched object still matches the type of `before`, the object before the patch. */
export function checkedObject(
  object: KubeObject,
  before: KubeObject,
  validation: FieldValidation,
  refuse: (why: string) => StatusError,
): KubeObject {
  const gvk = gvkOfObject(before);
  if (typeOf(gvk.group, gvk.version, gvk.kind) === undefined) return object;
  return decodePatched(object, gvk, validation, refuse).object;
}
