import type { ObjectMeta, OwnerReference } from '../../../api/types/meta-v1.ts';
import { foregroundFinalizer, orphanFinalizer } from './graph.ts';

/**
 * An owner's state, read from the API. `solid`: it exists. `dangling`: it is gone. `waiting`: it is being deleted in
 * the foreground, and waits for its dependents to go.
 */
export type OwnerState = 'solid' | 'dangling' | 'waiting';

export interface ClassifiedOwner {
  readonly reference: OwnerReference;
  readonly state: OwnerState;
}

export type ItemPlan =
  | { readonly action: 'keep' }
  /** some owners remain, so only remove the references to missing ones */
  | { readonly action: 'dropOwners'; readonly owners: readonly OwnerReference[] }
  | { readonly action: 'delete'; readonly policy: 'Foreground' | 'Background' | 'Orphan' };

/** Decides whether to keep or delete an object, from the state of its owners. */
export function planItem(metadata: ObjectMeta, owners: readonly ClassifiedOwner[], hasDependents: boolean): ItemPlan {
  if (owners.length === 0) return { action: 'keep' };
  const gone = owners.filter((owner) => owner.state !== 'solid');
  if (gone.length === 0) return { action: 'keep' };
  if (gone.length < owners.length) return { action: 'dropOwners', owners: gone.map((owner) => owner.reference) };
  // An owner in foreground deletion must also wait for this object's dependents, so delete this object in the
  // foreground too.
  if (hasDependents && owners.some((owner) => owner.state === 'waiting'))
    return { action: 'delete', policy: 'Foreground' };
  return { action: 'delete', policy: ownPolicy(metadata.finalizers ?? []) };
}

/** Returns the propagation policy that the object's finalizers record. */
function ownPolicy(finalizers: readonly string[]): 'Foreground' | 'Background' | 'Orphan' {
  if (finalizers.includes(orphanFinalizer)) return 'Orphan';
  return finalizers.includes(foregroundFinalizer) ? 'Foreground' : 'Background';
}

/** Classifies an owner. `found` is the object with its name, if any. If that has another uid, the owner is gone. */
export function ownerState(reference: OwnerReference, found: ObjectMeta | undefined): OwnerState {
  if (!found || found.uid !== reference.uid) return 'dangling';
  const isWaiting = found.deletionTimestamp !== undefined && (found.finalizers ?? []).includes(foregroundFinalizer);
  return isWaiting ? 'waiting' : 'solid';
}
