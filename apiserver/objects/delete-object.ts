import { rfc3339 } from '../../base/clock.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newConflict, newNotFound } from '../../api/meta/status.ts';
import type { DeleteOptions } from '../../api/types/meta-v1.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { groupResourceOf } from '../registry/resource-names.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { EtcdError } from '../storage/etcd-client.ts';
import { isGone } from './change-object.ts';
import { keyOfPlace } from './get-object.ts';
import { admissionRequest, type ObjectWrite } from './object-write.ts';
import { inRequestedVersion, toStored } from './stored-version.ts';

const foreground = 'foregroundDeletion';
const orphan = 'orphan';

/**
 * Deletes an object, and returns its last state. `deleted` is false if a finalizer or grace period delays removal.
 * A pod that is removed at once is first marked as deleted, because operators watch for its deletion timestamp. That
 * write is skipped if the store has no room for it.
 */
export async function deleteObject(
  write: ObjectWrite,
  options: DeleteOptions = {},
  hasRoom = true,
): Promise<{ object: CachedObject; deleted: boolean }> {
  const { entry, services, storage, name, dryRun } = write;
  let shown: KubeObject | undefined;
  let deleted = false;
  let marksFirst = false as boolean;
  const update = storage.store.update(keyOfPlace(write), async (stored) => {
    if (stored === undefined) throw newNotFound(groupResourceOf(entry), name);
    const current = inRequestedVersion(entry, stored).object;
    checkPreconditions(entry, current, options);
    const isRepeated = isUnderWay(entry, current, options);
    if (!isRepeated) await admit(write, current, options);
    const next = isRepeated ? current : afterDelete(entry, current, options, services.clock.nowMs());
    deleted = isGone(entry, next);
    // a kind with a grace period is marked as deleted even if it is removed at once
    const isShown = deleted ? entry.graceSecondsOf !== undefined : dryRun;
    shown = isShown ? toStored(entry, next, stored.object) : undefined;
    if (dryRun) return { object: stored.object, checksOnly: true };
    const allocator = entry.allocator && services.allocators[entry.allocator];
    marksFirst = hasRoom && isShown && current.metadata?.deletionTimestamp === undefined;
    const isConfirmed = stored.modRevision === write.listedRevision;
    if (deleted && !marksFirst) return { object: 'delete', isConfirmed, ...allocator?.release(current) };
    return { object: next === current ? stored.object : toStored(entry, next, stored.object) };
  });
  const result = await update.catch((error: unknown) => {
    if (marksFirst && error instanceof EtcdError && ['no-space', 'too-large'].includes(error.kind)) return undefined;
    throw error;
  });
  if (result === undefined) return deleteObject(write, options, false);
  if (marksFirst) return { object: await removeMarked(write, result.object), deleted };
  return { object: shown === undefined ? result.object : result.object.withObject(shown), deleted };
}

/** True if a terminating object waits for `heldBy`, or for a grace period that the request does not shorten. */
function isUnderWay(entry: ResourceEntry, current: KubeObject, options: DeleteOptions): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds: earlier = 0 } = current.metadata ?? {};
  if (deletionTimestamp === undefined) return false;
  return earlier === 0 ? entry.heldBy?.(current) === true : graceSecondsAfter(earlier, options) >= earlier;
}

const graceSecondsAfter = (earlier: number, { gracePeriodSeconds = earlier }: DeleteOptions): number =>
  gracePeriodSeconds < 0 ? 1 : gracePeriodSeconds;

/** Runs admission. If the request names a pod and begins its deletion, the options show the resulting grace period. */
async function admit(write: ObjectWrite, old: KubeObject, sent: DeleteOptions): Promise<void> {
  const { entry, services, verb } = write;
  const options = { ...sent };
  if (entry.graceSecondsOf && old.metadata?.deletionTimestamp === undefined && verb !== 'deletecollection') {
    options.gracePeriodSeconds = entry.graceSecondsOf(old, sent.gracePeriodSeconds);
  }
  const operation = { operation: 'DELETE', object: undefined, old } as const;
  const admitted = admissionRequest({ ...write, options }, 'DeleteOptions', operation);
  await services.admission.mutate(admitted);
  await services.admission.validate(admitted);
}

/** Removes an object that this request has marked as deleted, unless another request has removed it since. */
async function removeMarked(write: ObjectWrite, marked: CachedObject): Promise<CachedObject> {
  const gone = newNotFound(groupResourceOf(write.entry), write.name);
  try {
    const result = await write.storage.store.update(keyOfPlace(write), (stored) => {
      if (stored === undefined || stored.object.metadata?.uid !== marked.object.metadata?.uid) throw gone;
      return Promise.resolve({ object: 'delete' });
    });
    return result.object;
  } catch (error) {
    if (error === gone) return marked;
    throw error;
  }
}

export function checkPreconditions(
  { info }: ResourceEntry,
  current: KubeObject,
  { preconditions }: DeleteOptions,
): void {
  const { uid = '', resourceVersion = '', name = '' } = current.metadata ?? {};
  if (preconditions?.uid !== undefined && preconditions.uid !== uid) {
    const why =
      `the UID in the precondition (${preconditions.uid}) does not match the UID in record (${uid}). ` +
      'The object might have been deleted and then recreated';
    throw newConflict({ group: info.group, kind: info.kind }, name, why);
  }
  const wanted = preconditions?.resourceVersion;
  if (wanted !== undefined && wanted !== resourceVersion) {
    const why =
      `the ResourceVersion in the precondition (${wanted}) does not match the ResourceVersion in record ` +
      `(${resourceVersion}). The object might have been modified`;
    throw newConflict({ group: info.group, kind: info.kind }, name, why);
  }
}

/** Returns the object's finalizers, with `orphan` or `foregroundDeletion` set according to the propagation policy. */
function finalizersAfter(entry: ResourceEntry, current: readonly string[], options: DeleteOptions): string[] {
  const { propagationPolicy, orphanDependents } = options;
  const policy =
    propagationPolicy ?? (orphanDependents === true ? 'Orphan' : orphanDependents === false ? 'Background' : '');
  const has = (finalizer: string): boolean => current.includes(finalizer);
  const orphansImplicitly = policy === '' && !has(orphan) && !has(foreground) && entry.orphansByDefault === true;
  const orphans = policy === 'Orphan' || (policy === '' && has(orphan)) || orphansImplicitly;
  const waits = policy === 'Foreground' || (policy === '' && has(foreground) && !orphans);
  const kept = current.filter((finalizer) => finalizer !== orphan && finalizer !== foreground);
  if (entry.ignoresPropagation === true) return kept;
  if (orphans === has(orphan) && waits === has(foreground)) return [...current];
  return [...kept, ...(orphans ? [orphan] : []), ...(waits ? [foreground] : [])];
}

/** Go's longest duration, 292 years. Clients cannot read a deletion timestamp after the year 9999. */
const graceSecondsMax = 9_223_372_036;

/**
 * Returns the object with its deletion timestamp and finalizers, or `current` if the request has no effect.
 * `isUnderWay` must be false.
 */
function afterDelete(entry: ResourceEntry, current: KubeObject, options: DeleteOptions, nowMs: number): KubeObject {
  const before = current.metadata ?? {};
  const finalizers = finalizersAfter(entry, before.finalizers ?? [], options);
  const metadata = { ...before };
  if (finalizers.length > 0) metadata.finalizers = finalizers;
  else delete metadata.finalizers;
  const next: KubeObject = { ...current, metadata };
  if (before.deletionTimestamp === undefined) {
    const graceSeconds = Math.min(entry.graceSecondsOf?.(current, options.gracePeriodSeconds) ?? 0, graceSecondsMax);
    metadata.deletionTimestamp = rfc3339(nowMs + graceSeconds * 1000);
    metadata.deletionGracePeriodSeconds = graceSeconds;
    if (before.generation) metadata.generation = before.generation + 1;
    entry.markDeleted?.(next, current);
    return next;
  }
  const earlier = before.deletionGracePeriodSeconds ?? 0;
  if (earlier === 0) return finalizers.join() === (before.finalizers ?? []).join() ? current : next;
  const seconds = graceSecondsAfter(earlier, options);
  const endMs = Date.parse(before.deletionTimestamp) - (earlier - seconds) * 1000;
  metadata.deletionTimestamp = rfc3339(Math.max(endMs, nowMs));
  metadata.deletionGracePeriodSeconds = endMs < nowMs ? Math.min(seconds, 1) : seconds;
  return next;
}
