import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { createdMs } from '../../../api/meta/kube-object.ts';
import { fenceposts, isRollingUpdate, replicasOf, sum, wantedReplicas } from './fenceposts.ts';
import { desiredReplicasAnnotation, maxReplicasAnnotation, revisionOf } from './revisions.ts';

/** The new size of a ReplicaSet. */
export interface Resize {
  readonly set: ReplicaSet;
  readonly replicas: number;
}

const nameOf = (set: ReplicaSet): string => set.metadata?.name ?? '';
export const oldestFirst = (a: ReplicaSet, b: ReplicaSet): number =>
  createdMs(a) - createdMs(b) || (nameOf(a) < nameOf(b) ? -1 : 1);
const newestFirst = (a: ReplicaSet, b: ReplicaSet): number =>
  createdMs(b) - createdMs(a) || (nameOf(a) < nameOf(b) ? -1 : 1);
const isActive = (set: ReplicaSet): boolean => replicasOf(set) > 0;

/**
 * True if the status predates the set's last resize. In that case its counts may include pods that are being deleted.
 */
const isBehind = ({ metadata, status }: ReplicaSet): boolean =>
  (status?.observedGeneration ?? 0) < (metadata?.generation ?? 0);
/** The number of pods known to be available, capped at `spec.replicas` because any extra pods will be deleted. */
const availableOf = (set: ReplicaSet): number =>
  isBehind(set) ? 0 : Math.min(set.status?.availableReplicas ?? 0, replicasOf(set));
/** The number of pods known to be unavailable. */
const brokenOf = (set: ReplicaSet): number => (isBehind(set) ? 0 : replicasOf(set) - availableOf(set));
const minAvailableOf = (deployment: Deployment): number =>
  wantedReplicas(deployment) - fenceposts(deployment).maxUnavailable;

/**
 * The size of the new ReplicaSet in this step.
 * Example: with 10 replicas, maxSurge 3, 8 old pods and 2 new ones, 13 pods are allowed, so the new set grows by 3.
 */
export function newSetReplicas(deployment: Deployment, newReplicas: number, all: readonly ReplicaSet[]): number {
  const wanted = wantedReplicas(deployment);
  if (!isRollingUpdate(deployment)) return wanted;
  const headroom = wanted + fenceposts(deployment).maxSurge - sum(all, replicasOf);
  return headroom <= 0 ? newReplicas : newReplicas + Math.min(headroom, wanted - newReplicas);
}

/** Grows or shrinks the new ReplicaSet; undefined if its size is right or maxSurge allows no more pods. */
export function planNewSet(deployment: Deployment, newSet: ReplicaSet, old: readonly ReplicaSet[]): Resize | undefined {
  const wanted = wantedReplicas(deployment);
  const current = replicasOf(newSet);
  if (current === wanted) return undefined;
  const replicas = current > wanted ? wanted : newSetReplicas(deployment, current, [...old, newSet]);
  return replicas === current ? undefined : { set: newSet, replicas };
}

/**
 * Shrinks the old ReplicaSets in a rolling update. Removes unavailable pods first, then as many available ones as
 * `maxUnavailable` allows. New pods do not count until they are available, so a broken version stalls the rollout.
 */
export function planOldSets(
  deployment: Deployment,
  newSet: ReplicaSet | undefined,
  old: readonly ReplicaSet[],
): Resize[] {
  const all = newSet ? [...old, newSet] : old;
  if (sum(old, replicasOf) === 0) return [];
  const minAvailable = minAvailableOf(deployment);
  const newUnavailable = newSet ? replicasOf(newSet) - availableOf(newSet) : 0;
  const maxScaledDown = sum(all, replicasOf) - minAvailable - newUnavailable;
  if (maxScaledDown <= 0) return [];
  const sizes = new Map<ReplicaSet, number>();
  const sorted = [...old].sort(oldestFirst);
  shrink(sorted, maxScaledDown, sizes, brokenOf);
  const surplus = sum(all, availableOf) - minAvailable;
  shrink(sorted, surplus, sizes, (set) => sizes.get(set) ?? replicasOf(set));
  return [...sizes].map(([set, replicas]) => ({ set, replicas }));
}

/** Removes up to `budget` replicas in order, at most `upTo` from each set. */
function shrink(
  sets: readonly ReplicaSet[],
  budget: number,
  sizes: Map<ReplicaSet, number>,
  upTo: (set: ReplicaSet) => number,
): void {
  let left = budget;
  for (const set of sets) {
    const size = sizes.get(set) ?? replicasOf(set);
    const count = Math.min(left, upTo(set), size);
    if (count <= 0) continue;
    sizes.set(set, size - count);
    left -= count;
  }
}

/**
 * True if `spec.replicas` differs from the desired-replicas annotation of an active ReplicaSet.
 * The controller handles such a resize before it continues a rollout.
 */
export function isScalingEvent(deployment: Deployment, all: readonly ReplicaSet[]): boolean {
  const active = all.filter(isActive);
  // With Recreate, several active sets can only be left over from an earlier rolling update. Do not scale them:
  // Recreate removes the old pods anyway.
  if (!isRollingUpdate(deployment) && active.length > 1) return false;
  return active.some((set) => {
    const desired = Number(set.metadata?.annotations?.[desiredReplicasAnnotation] ?? NaN);
    return !Number.isNaN(desired) && desired !== wantedReplicas(deployment);
  });
}

/**
 * Resizes the ReplicaSets after a change of `spec.replicas`. Several active ones share the change in proportion to
 * their size.
 */
export function planScale(
  deployment: Deployment,
  newSet: ReplicaSet | undefined,
  old: readonly ReplicaSet[],
): Resize[] {
  const wanted = wantedReplicas(deployment);
  const only = activeOrLatest(newSet, old);
  if (only) return [{ set: only, replicas: wanted }];
  if (isSaturated(deployment, newSet)) return old.filter(isActive).map((set) => ({ set, replicas: 0 }));
  if (!isRollingUpdate(deployment)) return [];
  const active = [...old, ...(newSet ? [newSet] : [])].filter(isActive);
  // If a set's status is outdated, wait for its next status, which triggers another sync.
  return active.some(isBehind) ? [] : keepAvailable(deployment, planProportional(deployment, active));
}

/** Returns the only ReplicaSet with pods, or the newest if none has any; undefined if several have pods. */
function activeOrLatest(newSet: ReplicaSet | undefined, old: readonly ReplicaSet[]): ReplicaSet | undefined {
  const active = [...old, ...(newSet ? [newSet] : [])].filter(isActive);
  if (active.length > 1) return undefined;
  return active[0] ?? newSet ?? [...old].sort(newestFirst)[0];
}

function isSaturated(deployment: Deployment, newSet: ReplicaSet | undefined): boolean {
  if (!newSet) return false;
  const wanted = wantedReplicas(deployment);
  const desired = Number(newSet.metadata?.annotations?.[desiredReplicasAnnotation] ?? NaN);
  return replicasOf(newSet) === wanted && desired === wanted && availableOf(newSet) === wanted;
}

/**
 * Scales the sets in proportion to their size. Example: 10 replicas, maxSurge 3, 8 old and 5 new pods.
 * After scaling to 15, 18 pods are allowed: 8·18/13 ≈ 11 → +3, 5·18/13 ≈ 7 → +2.
 */
function planProportional(deployment: Deployment, active: ReplicaSet[]): Resize[] {
  const wanted = wantedReplicas(deployment);
  const allowed = wanted > 0 ? wanted + fenceposts(deployment).maxSurge : 0;
  const toAdd = allowed - sum(active, replicasOf);
  // Of two sets of equal size, the newer grows first and the older shrinks first.
  const bySize = (a: ReplicaSet, b: ReplicaSet): number => replicasOf(b) - replicasOf(a);
  const sorted = [...active].sort((a, b) => bySize(a, b) || (toAdd > 0 ? newestFirst(a, b) : oldestFirst(a, b)));
  let added = 0;
  const resizes = sorted.map((set) => {
    const share = toAdd === 0 ? 0 : proportionOf(deployment, set, toAdd, added, allowed);
    added += share;
    return { set, replicas: replicasOf(set) + share };
  });
  // The largest set, which is first, gets the rounding remainder.
  return resizes.map(({ set, replicas }, i) => ({
    set,
    replicas: i === 0 ? Math.max(0, replicas + toAdd - added) : replicas,
  }));
}

/**
 * Proportional scaling ignores which pods are available.
 * If it would remove too many available pods, this function removes unavailable ones instead:
 *
 *     5 pods must stay available. Set A has 5 available pods, and set B has none. By proportion: A 4, B 6  →  A 5, B 5
 */
function keepAvailable(deployment: Deployment, resizes: readonly Resize[]): Resize[] {
  const serving = ({ set, replicas }: Resize): number => Math.min(availableOf(set), replicas);
  const availableNow = resizes.reduce((total, { set }) => total + availableOf(set), 0);
  const promised = Math.min(minAvailableOf(deployment), availableNow);
  let missing = promised - resizes.reduce((total, resize) => total + serving(resize), 0);
  let toGiveUp = Math.max(0, missing);
  return resizes.map((resize) => {
    const { set, replicas } = resize;
    const kept = Math.max(0, Math.min(missing, availableOf(set) - replicas));
    const givenUp = Math.min(toGiveUp, replicas - serving(resize));
    missing -= kept;
    toGiveUp -= givenUp;
    return { set, replicas: replicas + kept - givenUp };
  });
}

function proportionOf(deployment: Deployment, set: ReplicaSet, toAdd: number, added: number, allowed: number): number {
  const size = replicasOf(set);
  if (size === 0 || toAdd === added) return 0;
  const left = toAdd - added;
  const annotated =
    Number(set.metadata?.annotations?.[maxReplicasAnnotation] ?? 0) || (deployment.status?.replicas ?? 0);
  if (wantedReplicas(deployment) === 0) return Math.max(-size, left);
  const fraction = annotated === 0 ? left : Math.round((size * allowed) / annotated) - size;
  return toAdd > 0 ? Math.min(fraction, left) : Math.max(fraction, left);
}

/** Returns the ReplicaSets to delete: the oldest beyond `revisionHistoryLimit`, except those that have or want pods. */
export function planCleanup(deployment: Deployment, old: readonly ReplicaSet[]): ReplicaSet[] {
  const limit = deployment.spec?.revisionHistoryLimit ?? 10;
  const alive = old.filter((set) => set.metadata?.deletionTimestamp === undefined);
  const excess = alive.length - limit;
  if (excess <= 0) return [];
  const byRevision = [...alive].sort((a, b) => Number(revisionOf(a) - revisionOf(b)) || oldestFirst(a, b));
  return byRevision
    .slice(0, excess)
    .filter(
      (set) =>
        (set.status?.replicas ?? 0) === 0 &&
        replicasOf(set) === 0 &&
        (set.metadata?.generation ?? 0) <= (set.status?.observedGeneration ?? 0),
    );
}
