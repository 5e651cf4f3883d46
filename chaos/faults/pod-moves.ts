import { isPodActive } from '../../api/pods/pod-phase.ts';
import { controllerOf } from '../../client/types.ts';
import { isReady } from '../../api/meta/conditions.ts';
import { tolerates } from '../../api/pods/tolerations.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { counted } from '../../base/text/counted.ts';

/** If a pod tolerates an unreachable node for longer than this, a node fault does not wait for the pod's eviction. */
export const tolerationSecondsMax = 60;
const unreachable = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' } as const;
const namesMax = 3;

/** True if the pod is on the node, and is not a DaemonSet pod or a mirror pod. */
export const isEvictableFrom = (pod: Pod, node: string): boolean =>
  pod.spec?.nodeName === node && isPodActive(pod) && !['DaemonSet', 'Node'].includes(controllerOf(pod)?.kind ?? '');

function tolerationSecondsOf({ spec }: Pod): number {
  const toleration = spec?.tolerations?.find((each) => tolerates(each, unreachable));
  return toleration === undefined ? 0 : (toleration.tolerationSeconds ?? Infinity);
}

/** Returns why a pod will never move to another node during the fault, or undefined if it can move. */
function obstacleOf(pod: Pod): string | undefined {
  const kind = controllerOf(pod)?.kind;
  const seconds = tolerationSecondsOf(pod);
  if (kind === undefined) return 'no controller replaces a standalone pod';
  if (kind === 'StatefulSet') return 'a StatefulSet does not replace the pods of an unreachable node';
  if (seconds <= tolerationSecondsMax) return undefined;
  return `the toleration of an unreachable node lasts ${seconds === Infinity ? 'forever' : `${seconds} s`} (tolerationSeconds)`;
}

export interface Moves {
  /** true if more pods may move if we wait longer */
  readonly isPending: boolean;
  /** says which pods moved and which did not, for the chaos report */
  readonly text: string;
}

/**
 * Reports which pods moved off a failed node, by comparing all pods before the fault with the current ones. `graceMs`
 * is the time until the node is marked unreachable.
 */
export function movesOf(node: string, before: readonly Pod[], now: readonly Pod[], graceMs: number): Moves {
  const isOnNode = (pod: Pod): boolean => isEvictableFrom(pod, node);
  const staying = now.filter(isOnNode);
  const gone = before.filter((pod) => isOnNode(pod) && !staying.some((it) => it.metadata?.uid === pod.metadata?.uid));
  const isReplaced = (pod: Pod): boolean => {
    // only the replacement of a ready pod must become ready
    const isAlike = (each: Pod): boolean =>
      controllerOf(each)?.uid === controllerOf(pod)?.uid && isPodActive(each) && (isReady(each) || !isReady(pod));
    const countElsewhere = (all: readonly Pod[]): number =>
      all.filter((each) => isAlike(each) && (each.spec?.nodeName ?? node) !== node).length;
    return gone.filter(isAlike).indexOf(pod) < countElsewhere(now) - countElsewhere(before);
  };
  const notMoved = [...staying, ...gone.filter((pod) => obstacleOf(pod) !== undefined || !isReplaced(pod))];
  const namesByReason = new Map<string, string[]>();
  for (const pod of notMoved) {
    const early = `the fault ended before the eviction, which takes about ${Math.round(graceMs / 1000) + tolerationSecondsOf(pod)} s`;
    const reason = obstacleOf(pod) ?? (staying.includes(pod) ? early : 'no replacement became ready on another node');
    namesByReason.getOrInsert(reason, []).push(pod.metadata?.name ?? '');
  }
  const stayed = [...namesByReason].map(([reason, names]) => {
    const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : '';
    return `${names.slice(0, namesMax).join(', ')}${more} could not move from ${node}: ${reason}`;
  });
  const moved = staying.length + gone.length - notMoved.length;
  const parts = [...(moved > 0 ? [`${counted(moved, 'pod')} moved from ${node}`] : []), ...stayed];
  return {
    isPending: notMoved.some((pod) => obstacleOf(pod) === undefined),
    text: parts.join('; ') || `${node} had no pod that could move`,
  };
}
