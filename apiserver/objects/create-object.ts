import { clone } from '../../api/meta/clone.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newAlreadyExists, newGenerateNameConflict, StatusError } from '../../api/meta/status.ts';
import { loadWarnings } from '../../api/warnings/simulation-warnings.ts';
import { groupResourceOf, keyOf } from '../registry/resource-names.ts';
import { CachedObject } from '../storage/cached-object.ts';
import { noLease } from '../storage/etcd-client.ts';
import { dropDuplicateOwners } from './duplicate-owners.ts';
import { guardManagedFields, manageConvertedFields } from './field-management.ts';
import { checkLarge, isLarge } from './large-steps.ts';
import {
  checkAllocationAttempts,
  copyForAllocator,
  fillDefaults,
  generatedName,
  normalized,
  prepareNew,
  settleNamespace,
  type Prepared,
} from './object-preparation.ts';
import { admissionRequest, withLease, type ObjectWrite } from './object-write.ts';
import { toStored } from './stored-version.ts';
import { validateNew } from './validate.ts';

/** The maximum number of names to try if `generateName` produces one that exists. */
const generateTriesMax = 8;
/** A copy of another object has these fields. Webhooks that saw them would take it for an existing or deleted one. */
const serverFields = ['uid', 'creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const;

/** Stores a new object after defaults, admission and validation. Throws AlreadyExists if the name exists. */
export async function createObject(
  write: ObjectWrite,
  object: KubeObject,
  { hasManagers = false, isComplete = false }: Prepared = {},
): Promise<CachedObject> {
  const { entry, services, user, dryRun } = write;
  settleNamespace(entry, object, write.namespace);
  for (const field of serverFields) delete object.metadata?.[field];
  if (!isComplete) fillDefaults(entry, object);
  if (!hasManagers) await manageConvertedFields(write, undefined, object);
  const { managedFields } = object.metadata ?? {};
  const admitted = admissionRequest(write, 'CreateOptions', {
    operation: 'CREATE',
    subresource: '',
    name: object.metadata?.name ?? '',
    object,
    old: undefined,
  });
  await services.admission.mutate(admitted);
  settleNamespace(entry, object, write.namespace); // admission may have changed it
  guardManagedFields(write, object, managedFields);
  dropDuplicateOwners(write, object);
  const { resourceVersion } = object.metadata ?? {};
  const generateName = object.metadata?.name ? '' : (object.metadata?.generateName ?? '');
  for (let attempt = 1; ; attempt++) {
    // Some kinds derive fields from the name (the labels of Jobs and namespaces), so each attempt with a new name
    // starts from a fresh copy of the object.
    const named = generateName === '' ? object : withName(object, generatedName(generateName));
    const { clock, features } = services;
    prepareNew(entry, named, { nowMs: clock.nowMs(), user, features, warn: (text) => write.warn(text) });
    const checked = isLarge(write) ? await checkLarge(write, named) : undefined;
    const complete = checked?.object ?? normalized(entry, named);
    if (checked === undefined) validateNew(entry, complete, features, await entry.checkNew?.(complete));
    const name = complete.metadata?.name ?? '';
    const made = await store(write, complete, async (allocated) => {
      for (const warning of checked?.warnings ?? entry.warnings?.(complete, undefined) ?? []) write.warn(warning);
      for (const warning of loadWarnings(complete.metadata)) write.warn(warning);
      await services.admission.validate({ ...admitted, name: admitted.name || name, object: allocated });
      if (!dryRun) checkUnstored(resourceVersion);
    });
    if (made !== undefined) return made;
    if (generateName === '') throw newAlreadyExists(groupResourceOf(entry), name);
    if (attempt === generateTriesMax) throw newGenerateNameConflict(groupResourceOf(entry), name, 1);
  }
}

/** Refuses a resourceVersion on a new object. Kubernetes checks this in storage: after validation, not in dry runs. */
function checkUnstored(resourceVersion = ''): void {
  if (!/^\d+$/.test(resourceVersion) || Number(resourceVersion) === 0) return;
  throw new StatusError(500, '', 'resourceVersion should not be set on objects to be created');
}

function withName(object: KubeObject, name: string): KubeObject {
  const copy = clone(object);
  copy.metadata = { ...copy.metadata, name };
  return copy;
}

/**
 * Writes the new object to the store. Returns undefined if the name is already taken. `admit` sees a Service with its
 * addresses and ports. It charges quotas, so it does not run again if another Service takes those first.
 */
async function store(
  write: ObjectWrite,
  object: KubeObject,
  admit: (allocated: KubeObject) => Promise<void>,
): Promise<CachedObject | undefined> {
  const { entry, services, storage, namespace, dryRun } = write;
  const key = keyOf(entry, storage.prefix, namespace, object.metadata?.name ?? '');
  for (let attempt = 1; ; attempt++) {
    const allocator = entry.allocator && services.allocators[entry.allocator];
    const wanted = allocator === undefined ? object : copyForAllocator(object);
    const reserved = await allocator?.reserve(wanted, undefined);
    if (attempt === 1) await admit(wanted);
    const stored = toStored(entry, wanted);
    if (dryRun) {
      const taken = (await storage.store.read(key)) !== undefined;
      return taken ? undefined : new CachedObject(key, await storage.store.preview(stored), 0, noLease);
    }
    let lostRace = false;
    const onTaken = (): void => {
      lostRace = true;
    };
    const details = { ...reserved, onTaken, keepsManagers: write.keepsManagers };
    const made = await withLease(write, (lease) => storage.store.create(key, stored, lease, details));
    if (made !== undefined || !lostRace) return made;
    checkAllocationAttempts(entry, object.metadata?.name ?? '', attempt);
  }
}

/**
 * Runs admission for an object that a client posts to a subresource: an eviction, a binding or a token request.
 * `complete` runs between the mutating and the validating phase.
 */
export async function admitSubresource(write: ObjectWrite, object: KubeObject, complete?: () => void): Promise<void> {
  settleNamespace(write.entry, object, write.namespace);
  const { admission } = write.services;
  const admitted = admissionRequest(write, 'CreateOptions', { operation: 'CREATE', object, old: undefined });
  await admission.mutate(admitted);
  complete?.();
  await admission.validate(admitted);
}
