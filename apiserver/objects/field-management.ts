/** Updates and protects managedFields during a write. */
import { manageUpdate, type FieldScope } from '../../api/apply/field-manager.ts';
import { checkManagedFields, ManagedFieldsError } from '../../api/apply/managed.ts';
import { deepEqual } from '../../api/meta/deep-equal.ts';
import { withoutManagedFields, type KubeObject } from '../../api/meta/kube-object.ts';
import type { ManagedFieldsEntry } from '../../api/types/meta-v1.ts';
import { rfc3339 } from '../../base/clock.ts';
import { fieldScopeOf, hasWebhook } from './field-scope.ts';
import type { ObjectWrite } from './object-write.ts';
import { withFieldScope } from './webhook-scope.ts';

/** Updates the managedFields of `object`, which replaces `live`. `live` is undefined for a new object. */
export function manageFields(
  { entry, subresource, fieldManager }: Pick<ObjectWrite, 'entry' | 'subresource' | 'fieldManager'>,
  live: KubeObject | undefined,
  object: KubeObject,
  nowMs: number,
  scope = fieldScopeOf(entry, subresource),
): void {
  const managed = manageUpdate(scope, live, object, fieldManager, rfc3339(nowMs));
  object.metadata = (managed as KubeObject).metadata;
}

/** Like `manageFields`, but uses the CRD's conversion webhook, if any. If it fails, only `apiVersion` is converted. */
export function manageConvertedFields(
  write: ObjectWrite,
  live: KubeObject | undefined,
  object: KubeObject,
): Promise<void> | void {
  const nowMs = write.services.clock.nowMs();
  const manage = (scope?: FieldScope): void => manageFields(write, live, object, nowMs, scope);
  return hasWebhook(write.entry) ? withFieldScope(write, manage).catch(() => manage()) : manage();
}

/** Restores the previous managedFields if admission has made them invalid. */
export function guardManagedFields(
  write: Pick<ObjectWrite, 'warn'>,
  object: KubeObject,
  before: ManagedFieldsEntry[] | undefined,
): void {
  const after = object.metadata?.managedFields;
  if (after === before) return;
  try {
    checkManagedFields(after);
  } catch (error) {
    if (!(error instanceof ManagedFieldsError)) throw error;
    object.metadata = { ...object.metadata, managedFields: before };
    if (before === undefined) delete object.metadata.managedFields;
    write.warn(
      '.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated ' +
        `mutating admission controller; please fix your requests: ${error.message}`,
    );
  }
}

function sameButTimes(a: readonly ManagedFieldsEntry[] = [], b: readonly ManagedFieldsEntry[] = []): boolean {
  if (a === b) return true;
  return (
    a.length === b.length &&
    a.every((entry, i) => {
      const { time: _, fieldsV1, ...own } = entry;
      const { time: __, fieldsV1: otherFields, ...other } = b[i] as ManagedFieldsEntry;
      return deepEqual(own, other) && deepEqual(fieldsV1, otherFields);
    })
  );
}

/** True if the objects differ at most in the timestamps of managedFields, so that there is nothing to write. */
export const isUnchanged = (object: KubeObject, old: KubeObject): boolean =>
  sameButTimes(object.metadata?.managedFields, old.metadata?.managedFields) &&
  deepEqual(withoutManagedFields(object), withoutManagedFields(old));
