import { isReady } from '../../../api/meta/conditions.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { StatefulSet, StatefulSetStatus } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { resolveIntOrPercent } from '../deployment/fenceposts.ts';
import { isPodAvailable } from '../pod-state.ts';
import { revisionLabel } from '../revision-history.ts';

export interface SetView {
  readonly set: StatefulSet;
  readonly pods: readonly Pod[];
  /** `current` is the name of the old revision, and `update` that of the new one */
  readonly current: string;
  readonly update: string;
  readonly nowMs: number;
  readonly correct?: CorrectTime;
}

export type Step =
  | { readonly action: 'create'; readonly ordinal: number; readonly revision: string }
  | { readonly action: 'delete'; readonly pod: Pod };

/** Returns 3 for `web-3` in the set `web`; undefined if the name is not one of this set's pods. Ordinals are int32. */
export function ordinalOf(set: StatefulSet, pod: Pod): number | undefined {
  const [, parent, ordinal] = /^(.*)-(\d+)$/.exec(pod.metadata?.name ?? '') ?? [];
  return parent === set.metadata?.name && Number(ordinal) < 2 ** 31 ? Number(ordinal) : undefined;
}

/** The new pods' events cause the next sync. Without a limit, a mistyped `replicas` would exhaust the memory. */
const podsPerSyncMax = 500;

const isLeaving = (pod: Pod): boolean => pod.metadata?.deletionTimestamp !== undefined;
export const revisionOf = (pod: Pod): string => pod.metadata?.labels?.[revisionLabel] ?? '';
const startOf = (set: StatefulSet): number => set.spec?.ordinals?.start ?? 0;
const isParallel = (set: StatefulSet): boolean => set.spec?.podManagementPolicy === 'Parallel';
const partitionOf = (set: StatefulSet): number => set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;

export function isWanted(set: StatefulSet, ordinal: number): boolean {
  return ordinal >= startOf(set) && ordinal < startOf(set) + (set.spec?.replicas ?? 1);
}

/**
 * Plans the next steps. An OrderedReady set makes one change at a time, starting with the first ordinal, and waits
 * until each pod is available. A Parallel set makes up to 500 changes at once. Scaling comes before updating.
 */
export function planPods(view: SetView): Step[] {
  const { set, pods, nowMs, correct } = view;
  if (set.metadata?.deletionTimestamp) return [];
  const byOrdinal = new Map(pods.map((pod) => [ordinalOf(set, pod), pod]));
  const isUp = (pod: Pod): boolean =>
    !isLeaving(pod) && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs, correct);
  const steps: Step[] = [];
  const wanted: Pod[] = [];
  for (let ordinal = startOf(set); isWanted(set, ordinal) && steps.length < podsPerSyncMax; ordinal++) {
    const pod = byOrdinal.get(ordinal);
    if (!pod) steps.push({ action: 'create', ordinal, revision: revisionFor(view, ordinal) });
    else if (isPodFinished(pod) && !isLeaving(pod)) steps.push({ action: 'delete', pod });
    else wanted.push(pod);
    const isBlocked = steps.length > 0 || !pod || !isUp(pod);
    if (isBlocked && !isParallel(set)) return steps;
  }
  const surplus = [...byOrdinal]
    .flatMap(([ordinal, pod]) => (ordinal === undefined || isWanted(set, ordinal) ? [] : { ordinal, pod }))
    .sort((a, b) => b.ordinal - a.ordinal)
    .map(({ pod }) => pod);
  steps.push(...planSurplus(set, surplus, isUp));
  if (steps.length > 0 || (surplus.length > 0 && !isParallel(set))) return steps;
  return planUpdate(view, wanted, isUp);
}

/** Pods below the partition keep the old revision. */
const revisionFor = ({ set, current, update }: SetView, ordinal: number): string =>
  ordinal < startOf(set) + partitionOf(set) ? current : update;

/**
 * Plans the deletion of surplus pods, the highest ordinal first.
 * An OrderedReady set deletes only the highest pod, or none if that pod and a lower surplus pod are both unhealthy.
 */
function planSurplus(set: StatefulSet, surplus: readonly Pod[], isUp: (pod: Pod) => boolean): Step[] {
  const stay = surplus.filter((pod) => !isLeaving(pod));
  if (isParallel(set)) return stay.map((pod) => ({ action: 'delete', pod }));
  const [last] = surplus;
  if (!last || isLeaving(last)) return [];
  const firstUnhealthy = surplus.findLast((pod) => !isUp(pod));
  return isUp(last) || last === firstUnhealthy ? [{ action: 'delete', pod: last }] : [];
}

function planUpdate({ set, update }: SetView, wanted: readonly Pod[], isUp: (pod: Pod) => boolean): Step[] {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (type === 'OnDelete') return [];
  const limit = Math.max(1, resolveIntOrPercent(rollingUpdate?.maxUnavailable ?? 1, set.spec?.replicas ?? 1, false));
  const outdated = wanted
    .filter((pod) => revisionOf(pod) !== update && !isLeaving(pod))
    .filter((pod) => (ordinalOf(set, pod) ?? 0) >= startOf(set) + partitionOf(set))
    .reverse();
  const budget = Math.max(0, limit - wanted.filter((pod) => !isUp(pod)).length);
  // A parallel set replaces unavailable pods at once, regardless of maxUnavailable.
  const unhealthy = isParallel(set) ? outdated.filter((pod) => !isUp(pod)) : [];
  const healthy = outdated.filter((pod) => !unhealthy.includes(pod)).slice(0, budget);
  return [...unhealthy, ...healthy].map((pod) => ({ action: 'delete', pod }));
}

export function statefulSetStatus(view: SetView, collisionCount: number): StatefulSetStatus {
  const { set, pods, current, update, nowMs, correct } = view;
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const staying = pods.filter((pod) => !isLeaving(pod));
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && isReady(pod));
  const counts = {
    replicas: pods.length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((pod) => isPodAvailable(pod, minReadySeconds, nowMs, correct)).length,
    updatedReplicas: staying.filter((pod) => revisionOf(pod) === update).length,
  };
  const wanted = set.spec?.replicas ?? 1;
  const isRolledOut = [counts.replicas, counts.updatedReplicas, counts.readyReplicas].every((n) => n === wanted);
  const revision = isRolledOut ? update : current;
  return {
    ...counts,
    currentReplicas: staying.filter((pod) => revisionOf(pod) === revision).length,
    currentRevision: revision,
    updateRevision: update,
    observedGeneration: set.metadata?.generation,
    collisionCount,
    conditions: set.status?.conditions,
  };
}
