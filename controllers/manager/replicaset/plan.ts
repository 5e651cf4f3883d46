import { isReady } from '../../../api/meta/conditions.ts';
import type { ReplicaSetCondition, ReplicaSetStatus } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { matcherOfSet } from '../../../api/meta/labels.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { isPodAvailable } from '../pod-state.ts';
import { podsToDelete } from './ranking.ts';
import type { ReplicaOwner } from './replica-kinds.ts';

/** The maximum number of pods that one sync creates or deletes. */
const burstReplicas = 500;

export type ReplicaPlan =
  | { readonly action: 'none' }
  | { readonly action: 'create'; readonly count: number }
  | { readonly action: 'delete'; readonly pods: Pod[] };

/**
 * Plans the creations or deletions that bring the active pods to `spec.replicas`. `related` returns the pods of all
 * sets with this set's owner. Deletions prefer the nodes that run the most of those pods.
 */
export function planReplicas(
  set: ReplicaOwner,
  active: readonly Pod[],
  related: () => readonly Pod[],
  nowMs: number,
): ReplicaPlan {
  const difference = active.length - (set.spec?.replicas ?? 1);
  if (difference < 0) return { action: 'create', count: Math.min(-difference, burstReplicas) };
  if (difference === 0) return { action: 'none' };
  return { action: 'delete', pods: podsToDelete(active, related(), Math.min(difference, burstReplicas), nowMs) };
}

export interface SyncFailure {
  readonly reason: 'FailedCreate' | 'FailedDelete';
  readonly message: string;
}

export function replicaSetStatus(
  set: ReplicaOwner,
  active: readonly Pod[],
  failure: SyncFailure | undefined,
  nowMs: number,
  now: string,
  correct?: CorrectTime,
): ReplicaSetStatus {
  const templateLabels = matcherOfSet(set.spec?.template?.metadata?.labels ?? {});
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  return {
    replicas: active.length,
    fullyLabeledReplicas: active.filter((pod) => templateLabels.matches(pod.metadata?.labels)).length,
    readyReplicas: active.filter(isReady).length,
    availableReplicas: active.filter((pod) => isPodAvailable(pod, minReadySeconds, nowMs, correct)).length,
    observedGeneration: set.metadata?.generation,
    conditions: conditionsOf(set.status?.conditions ?? [], failure, now),
  };
}

function conditionsOf(
  before: readonly ReplicaSetCondition[],
  failure: SyncFailure | undefined,
  now: string,
): ReplicaSetCondition[] {
  const others = before.filter((condition) => condition.type !== 'ReplicaFailure');
  const current = before.find((condition) => condition.type === 'ReplicaFailure');
  if (!failure) return others;
  // Like Kubernetes, do not update an existing failure condition, because each status write wakes all watchers.
  if (current) return [...before];
  return [...others, { type: 'ReplicaFailure', status: 'True', lastTransitionTime: now, ...failure }];
}
