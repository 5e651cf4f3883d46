import { isReady } from '../../../api/meta/conditions.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { DaemonSet, DaemonSetStatus } from '../../../api/types/apps-v1.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { resolveIntOrPercent } from '../deployment/fenceposts.ts';
import { isPodAvailable } from '../pod-state.ts';
import { revisionLabel } from '../revision-history.ts';
import { nodeOf, suitability } from './daemon-pod.ts';

export interface DaemonView {
  readonly set: DaemonSet;
  readonly pods: readonly Pod[];
  readonly nodes: readonly Node[];
  /** the hash of the set's current template */
  readonly hash: string;
  readonly nowMs: number;
  readonly correct?: CorrectTime;
}

/** A node, and the DaemonSet's pods on it. */
interface Place {
  readonly node: string;
  readonly mayRun: boolean;
  readonly mayStay: boolean;
  /** all pods on the node, oldest first */
  readonly pods: readonly Pod[];
  /** live pods of old templates; `current` has the live pods of the current template */
  readonly old: readonly Pod[];
  readonly current: readonly Pod[];
}

export interface DaemonPlan {
  /** nodes that need a new pod */
  readonly create: readonly string[];
  readonly delete: readonly Pod[];
}

const createdAt = (pod: Pod): string => `${pod.metadata?.creationTimestamp ?? ''} ${pod.metadata?.name ?? ''}`;

function podsByNode({ set, pods, nodes, hash }: DaemonView): Place[] {
  const suits = suitability(set);
  // A finalizer may keep a finished, deleted pod for a long time, so its replacement does not wait for it.
  const present = pods.filter((pod) => !(isPodFinished(pod) && pod.metadata?.deletionTimestamp));
  const oldestFirst = present.sort((a, b) => (createdAt(a) < createdAt(b) ? -1 : 1));
  const byNode = Map.groupBy(oldestFirst, nodeOf);
  return nodes.map((node) => {
    const name = node.metadata?.name ?? '';
    const own = byNode.get(name) ?? [];
    const live = own.filter((pod) => !isPodFinished(pod) && !pod.metadata?.deletionTimestamp);
    const isCurrent = (pod: Pod): boolean => pod.metadata?.labels?.[revisionLabel] === hash;
    const old = live.filter((pod) => !isCurrent(pod));
    return { node: name, ...suits(node), pods: own, old, current: live.filter(isCurrent) };
  });
}

/** Returns unscheduled pods whose target node is gone. The pod garbage collector handles scheduled ones. */
function strandedPods({ pods, nodes }: DaemonView): Pod[] {
  const names = new Set(nodes.map(({ metadata }) => metadata?.name));
  return pods.filter((pod) => {
    const node = nodeOf(pod);
    return !pod.spec?.nodeName && !pod.metadata?.deletionTimestamp && node !== undefined && !names.has(node);
  });
}

const isUpIn =
  ({ set, nowMs, correct }: DaemonView) =>
  (pod: Pod | undefined): boolean =>
    pod !== undefined && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs, correct);

function limitsOf({ set }: DaemonView, desired: number): { maxSurge: number; maxUnavailable: number } {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const { maxSurge = 0, maxUnavailable = 1 } = rollingUpdate ?? {};
  // A set that was switched to OnDelete may still have its `rollingUpdate`.
  const surge = type === 'OnDelete' ? 0 : resolveIntOrPercent(maxSurge, desired, true);
  const unavailable = resolveIntOrPercent(maxUnavailable, desired, true);
  return { maxSurge: surge, maxUnavailable: surge === 0 ? Math.max(1, unavailable) : unavailable };
}

/** Plans one pod per node. An update with `maxSurge` keeps a ready old pod until the new one is available. */
export function planDaemons(view: DaemonView): DaemonPlan {
  const perNode = podsByNode(view);
  const desired = perNode.filter(({ mayRun }) => mayRun).length;
  const limits = limitsOf(view, desired);
  const doomed = perNode.flatMap((nodePods) => podsToDeleteOn(view, nodePods, limits.maxSurge > 0));
  // a finished pod occupies its node until it is deleted, so that the back-off of the deletion delays its replacement
  const empty = perNode.filter(
    ({ mayRun, pods }) => mayRun && pods.every(({ metadata }) => limits.maxSurge > 0 && metadata?.deletionTimestamp),
  );
  const isRolling = view.set.spec?.updateStrategy?.type !== 'OnDelete';
  const settled = perNode.filter(({ mayStay, pods }) => mayStay && pods.length > 0);
  const update = !isRolling
    ? { create: [], delete: [] }
    : limits.maxSurge > 0
      ? planSurge(view, settled, limits.maxSurge, desired)
      : planReplacement(view, settled, limits.maxUnavailable - empty.length);
  return {
    create: [...empty.map(({ node }) => node), ...update.create],
    delete: [...new Set([...strandedPods(view), ...doomed, ...update.delete])],
  };
}

/** Returns the node's pods that must be deleted regardless of the update strategy. */
function podsToDeleteOn(view: DaemonView, { mayRun, mayStay, pods, old, current }: Place, isSurging: boolean): Pod[] {
  const live = [...old, ...current];
  const finished = pods.filter(isPodFinished);
  if (!mayStay) return [...live, ...finished];
  const isUp = isUpIn(view);
  const allButBest = (several: readonly Pod[]): Pod[] => {
    const best = several.find(isUp) ?? several.find(({ spec }) => spec?.nodeName) ?? several[0];
    return several.filter((pod) => pod !== best);
  };
  return [
    ...finished,
    ...(isSurging ? [...allButBest(old), ...allButBest(current)] : allButBest(live)),
    // If the node accepts no new pods, its unscheduled pods would stay pending forever and block an update.
    ...(mayRun ? [] : live.filter(({ spec }) => !spec?.nodeName)),
  ];
}

/** Replaces unavailable old pods at once, and available ones while at most `downMax` nodes lack an available pod. */
function planReplacement(view: DaemonView, perNode: readonly Place[], downMax: number): DaemonPlan {
  const isUp = isUpIn(view);
  const down = perNode.filter(({ mayRun, old, current }) => mayRun && ![...old, ...current].some(isUp));
  const outdated = perNode.flatMap(({ old, current }) => (current.length === 0 ? old.slice(0, 1) : []));
  const available = outdated.filter(isUp).slice(0, Math.max(0, downMax - down.length));
  return { create: [], delete: [...outdated.filter((pod) => !isUp(pod)), ...available] };
}

/**
 * Creates a new pod beside each old one. On a node that no longer accepts new pods, deletes the old pod instead: at
 * once if it is unavailable, otherwise only while more than `desired` nodes have an available pod.
 */
function planSurge(view: DaemonView, perNode: readonly Place[], maxSurge: number, desired: number): DaemonPlan {
  const isUp = isUpIn(view);
  // as in `planDaemons`, a finished pod delays its replacement
  const outdated = perNode.filter(
    ({ pods, old, current, mayRun }) => mayRun && old.length > 0 && current.length === 0 && !pods.some(isPodFinished),
  );
  const surging = perNode.filter(
    ({ mayRun, old, current }) => mayRun && old.length > 0 && current.length > 0 && !current.some(isUp),
  );
  const down = outdated.filter(({ old }) => !isUp(old[0]));
  const available = outdated.filter(({ old }) => isUp(old[0])).slice(0, Math.max(0, maxSurge - surging.length));
  const replaced = perNode
    .filter(({ current }) => current.length > 0)
    .flatMap(({ old, current }) => (current.some(isUp) ? old : old.filter((pod) => !isReady(pod))));
  const misscheduled = perNode
    .filter(({ mayRun, current }) => !mayRun && !current.some(isUp))
    .flatMap(({ old }) => old);
  const spare = perNode.filter(({ old, current }) => [...old, ...current].some(isUp)).length - desired;
  const unneeded = [
    ...misscheduled.filter((pod) => !isUp(pod)),
    ...misscheduled.filter(isUp).slice(0, Math.max(0, spare)),
  ];
  return { create: [...down, ...available].map(({ node }) => node), delete: [...replaced, ...unneeded] };
}

export function daemonSetStatus(view: DaemonView, collisionCount: number): DaemonSetStatus {
  const perNode = podsByNode(view);
  const wanted = perNode.filter(({ mayRun }) => mayRun);
  // The oldest pod represents its node, so a rollout with `maxSurge` is complete only when the old pods have stopped.
  const scheduled = wanted.flatMap(({ pods }) => pods.find(({ spec }) => spec?.nodeName) ?? pods.slice(0, 1));
  const count = (holds: (pod: Pod) => boolean): number => scheduled.filter(holds).length;
  const numberAvailable = count(isUpIn(view));
  return {
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: scheduled.length,
    numberMisscheduled: perNode.filter(({ mayRun, pods }) => !mayRun && pods.length > 0).length,
    numberReady: count(isReady),
    updatedNumberScheduled: count(({ metadata }) => metadata?.labels?.[revisionLabel] === view.hash),
    numberAvailable,
    numberUnavailable: wanted.length - numberAvailable,
    observedGeneration: view.set.metadata?.generation,
    ...(collisionCount > 0 && { collisionCount }),
    conditions: view.set.status?.conditions,
  };
}
