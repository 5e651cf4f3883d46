import { machineTimeMs } from '../../base/clock.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newNotFound } from '../../api/meta/status.ts';
import { loadWarnings } from '../../api/warnings/simulation-warnings.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { groupResourceOf, keyOf } from '../registry/resource-names.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import type { Change } from '../storage/resource-store.ts';
import { dropDuplicateOwners } from './duplicate-owners.ts';
import { guardManagedFields, isUnchanged, manageConvertedFields } from './field-management.ts';
import { checkLarge, completeLarge, isLargeChange, preparedLarge } from './large-steps.ts';
import {
  bumpGeneration,
  checkAllocationAttempts,
  copyForAllocator,
  fillDefaults,
  normalized,
  prepareChange,
  settleNamespace,
  type Prepared,
} from './object-preparation.ts';
import { admissionRequest, withLease, type PreviousObject, type ObjectWrite } from './object-write.ts';
import { inRequestedVersion, toStored } from './stored-version.ts';
import { validateChange } from './validate.ts';

export interface ChangeOptions extends Prepared {
  /**
   * For a large object, `changeObject` calls this instead of `make`. It runs on another thread, and also adds the
   * defaults and managedFields.
   */
  makeLarge?(current: KubeObject): Promise<KubeObject>;
  /** checks the new object, and may change it */
  accept?(next: KubeObject, current: KubeObject): void;
}

/**
 * Updates a stored object with `make`, and retries if another client has changed the object in between. `make` gets
 * the current version, which it must not change, and returns a new object.
 */
export async function changeObject(
  write: ObjectWrite,
  make: (current: KubeObject) => KubeObject | Promise<KubeObject>,
  options: ChangeOptions = {},
): Promise<CachedObject> {
  const { entry, storage, namespace, name, dryRun } = write;
  const key = keyOf(entry, storage.prefix, namespace, name);
  /** the response, if it differs from the stored object */
  let shown: KubeObject | undefined;
  let previous: { readonly revision: number; readonly change: NextVersion } | undefined;
  let lostRaces = 0;
  const decide = async (stored: CachedObject | undefined): Promise<Change> => {
    if (stored === undefined) throw newNotFound(groupResourceOf(entry), name);
    // The object is unchanged, so another Service took the chosen addresses or ports. A second admission would charge
    // quotas again, and with a slow webhook we could lose every race.
    if (previous?.revision === stored.modRevision && previous.change.reallocate) {
      checkAllocationAttempts(entry, name, ++lostRaces);
      return previous.change.reallocate();
    }
    const current = inRequestedVersion(entry, stored).object;
    // with `isComplete`, no worker thread is needed: the defaults are set, and the large fields are unchanged
    const large = options.isComplete !== true && isLargeChange(write, current, stored.storedBytes);
    const madeElsewhere = large ? await options.makeLarge?.(current) : undefined;
    const object = madeElsewhere ?? (await make(current));
    options.accept?.(object, current);
    settleNamespace(entry, object, namespace);
    const prepared = madeElsewhere === undefined ? options : preparedLarge;
    const change = await nextVersion(write, { current, stored: stored.object }, object, prepared, large);
    shown = change?.last;
    if (change === undefined) return { object: stored.object, checksOnly: dryRun };
    if (!dryRun) {
      previous = { revision: stored.modRevision, change };
      return change;
    }
    if (change.object !== 'delete') shown = await storage.store.preview(change.object);
    return { object: stored.object, checksOnly: true };
  };
  const result = await withLease(write, (lease) => storage.store.update(key, decide, lease));
  return shown === undefined ? result.object : result.object.withObject(shown);
}

interface NextVersion extends Change {
  /** if this change removes the object: its final state, for the response */
  readonly last?: KubeObject;
  /** for a Service: returns the same change with newly chosen addresses and ports */
  readonly reallocate?: () => Promise<Change>;
}

/** Runs defaulting, admission and validation, and returns the change to store; undefined if nothing has changed. */
async function nextVersion(
  write: ObjectWrite,
  before: PreviousObject,
  made: KubeObject,
  prepared: Prepared,
  large: boolean,
): Promise<NextVersion | undefined> {
  const { current, stored } = before;
  const { entry, services, subresource, user } = write;
  const object = await withDefaults(write, current, made, prepared, large);
  const { managedFields } = object.metadata ?? {};
  const admitted = admissionRequest(write, 'UpdateOptions', { operation: 'UPDATE', object, old: current });
  await services.admission.mutate(admitted);
  settleNamespace(entry, object, current.metadata?.namespace ?? ''); // admission may have changed it
  guardManagedFields(write, object, managedFields);
  dropDuplicateOwners(write, object);
  const { clock, features } = services;
  prepareChange(entry, object, current, subresource, { nowMs: clock.nowMs(), user, features });
  const checked = large ? await checkLarge(write, object, before) : undefined;
  const complete = checked?.object ?? (await checkOnMainThread(write, object, before));
  const allocator = entry.allocator && services.allocators[entry.allocator];
  const removes = isGone(entry, complete);
  const unallocated =
    allocator !== undefined && subresource === '' && !removes ? copyForAllocator(complete) : undefined;
  const reserved = unallocated && (await allocator?.reserve(complete, current));
  const warnings = checked?.warnings ?? (subresource === '' ? entry.warnings?.(complete, current) : undefined);
  for (const warning of [...(warnings ?? []), ...loadWarnings(complete.metadata, current.metadata)])
    write.warn(warning);
  await services.admission.validate({ ...admitted, object: complete });
  if (removes) return { object: 'delete', last: complete, ...allocator?.release(current) };
  // the allocator runs after `checkLarge`, and may copy the old addresses and ports into the object, so compare again
  const isSame = allocator === undefined ? checked?.isUnchanged : undefined;
  if (isSame ?? isUnchanged(complete, current)) return undefined;
  const { keepsManagers } = write;
  const change = { object: toStored(entry, complete, stored), ...reserved, keepsManagers };
  if (unallocated === undefined) return change;
  const reallocate = async (): Promise<Change> => {
    const wanted = copyForAllocator(unallocated);
    const keys = await allocator?.reserve(wanted, current);
    return { object: toStored(entry, wanted, stored), ...keys, keepsManagers };
  };
  return { ...change, reallocate };
}

/** Adds the defaults and managedFields. An apply sets both itself, and a change of the scale adds no defaults. */
async function withDefaults(
  write: ObjectWrite,
  live: KubeObject,
  object: KubeObject,
  { hasManagers = false, isComplete = false }: Prepared,
  large: boolean,
): Promise<KubeObject> {
  if (hasManagers) return object;
  if (large && !isComplete) return completeLarge(write, object, live);
  if (!isComplete) fillDefaults(write.entry, object);
  await manageConvertedFields(write, live, object);
  return object;
}

async function checkOnMainThread(
  { entry, subresource, services }: ObjectWrite,
  object: KubeObject,
  { current, stored }: PreviousObject,
): Promise<KubeObject> {
  const complete = normalized(entry, object, current);
  bumpGeneration(entry, complete, current, subresource, services.features, stored);
  const found = await entry.checkChange?.(complete, stored, subresource, machineTimeMs(services.clock));
  validateChange(entry, complete, current, subresource, services.features, found);
  return complete;
}

/** True if an object is marked for deletion and has no grace period or finalizers left, so that it can be removed. */
export function isGone(entry: ResourceEntry, object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata ?? {};
  if (!deletionTimestamp || deletionGracePeriodSeconds > 0 || finalizers.length > 0) return false;
  return entry.heldBy?.(object) !== true;
}
